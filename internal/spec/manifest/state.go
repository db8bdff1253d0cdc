package manifest

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// State holds two queries that must return the same rows once every event has been handled. They judge a consumer that
// keeps state, such as a projection, and that leaves no row for each event. See docs/guides/consumers.md.
type State struct {
	// Expected is a query that derives what the state should be from the app's own tables.
	Expected string `yaml:"expected"`
	// Actual is a query that returns the state that the consumer keeps. Without a broker, a handler keeps it.
	Actual string `yaml:"actual"`
}

func checkState(t Target, f *problemList) {
	s := t.State
	if s == nil {
		return
	}
	checkStateQueries("state", *s, f)
	switch {
	case len(t.Consumers) > 0 || t.Consumer != nil && t.Consumer.State != nil:
		f.add("state", "write state only once for each program, under the consumer that keeps it")
	case t.Consumer != nil || t.Handlers != nil || f.hasProblem("consumer"):
	case brokers.Of(t.Broker.Kind).IsAbsent:
		f.add("state", "without a broker, state cannot replace handlers; let handlers.applied show one row for each order that the worker has handled, such as its finished outbox row")
	case !f.hasProblem("handlers"):
		f.add("state", "no role keeps this state; add the consumer that writes it")
	}
}

func checkStateQueries(at string, s State, f *problemList) {
	hasExpected := requireNonBlank(f, at+".expected", s.Expected, "the query for what the state should be, such as SELECT name, version FROM customers")
	hasActual := requireNonBlank(f, at+".actual", s.Actual, "the query for the state that the consumer keeps, such as SELECT customer, version FROM latest")
	if hasExpected && hasActual && strings.TrimSpace(s.Expected) == strings.TrimSpace(s.Actual) {
		f.add(at+".actual", "the two queries are the same, so they always agree; let expected read the app's tables, and actual the consumer's")
	}
}
