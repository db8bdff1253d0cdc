package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func reachesAQueue() Rule {
	return Rule{
		Name: ReachesAQueue,
		Description: "On RabbitMQ, an event reaches a queue besides that of the built-in consumer, or is published with mandatory. Otherwise RabbitMQ would " +
			"have discarded it silently. An exchange that outboxtest has created, or that has arguments, is not judged. The queue may exist in " +
			"production, so the violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeQueuesReached,
	}
}

// judgeQueuesReached reports only the first event. The cause is in the service's setup, and a violation for every order
// would put the blame on each fault of a long scenario.
func judgeQueuesReached(f *facts.Facts) (r Finding) {
	i := slices.IndexFunc(f.Log.Entries, func(e facts.LogEntry) bool { return wouldBeDiscarded(f, e) })
	if i < 0 {
		return Finding{NotApplicable: true}
	}
	e := f.Log.Entries[i]
	summary := fmt.Sprintf("an event of %s was sent to %q and reached only outboxtest's own queue, without which the %s would have discarded it", e.OrderToken, e.UnqueuedAt, f.Noun)
	r.addViolation(Violation{Summary: summary, Order: e.OrderToken, EventID: e.EventID}, func() []string {
		return evidence.Lines(f, e.OrderToken, "", []string{
			"if the queue is the service's own, check its name and its binding, and publish with mandatory",
			"if someone else declares it before the first event, list it under broker.queues, and its exchange under broker.topics",
		})
	})
	return r
}

func wouldBeDiscarded(f *facts.Facts, e facts.LogEntry) bool {
	if e.UnqueuedAt == "" || e.OrderToken == "" {
		return false
	}
	isQueuedCopy := func(other facts.LogEntry) bool { return other.EventID == e.EventID && other.UnqueuedAt == "" }
	// A sweep tests elsewhere what the publisher does with a returned message.
	asksForReturn := func(x *history.Exchange) bool {
		return x.HasEvent(e.EventID) && x.First.Wire.Answers&brokers.IfUnroutable != 0
	}
	return !slices.ContainsFunc(f.Log.EntriesByOrder[e.OrderToken], isQueuedCopy) && !slices.ContainsFunc(f.Traffic.PublishesOf(e.OrderToken), asksForReturn)
}
