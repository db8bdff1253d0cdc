// Package facts derives from a history what the rules need to know: which orders committed, what
// the broker's log holds, what became of each publish and each delivery, and whether the system
// was healthy at the end. It decides no verdict.
//
// A method whose name begins with Why returns a reason for the user, or "" if there is none.
// A number called seq is the [history.Event.Seq] of an event.
package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Facts holds everything that is known about one trial, grouped by topic. The value does not change after [New]
// has built it.
type Facts struct {
	History        *history.View
	Trial          *history.Trial
	Traffic        *Traffic
	Orders         *Orders
	Commits        *Commits
	Log            *Log
	Health         Health
	Publishes      Publishes
	Deliveries     Deliveries
	ExpectedEvents ExpectedEvents
}

// New derives the facts from a history. The result is meaningful only if the history is valid.
func New(events []history.Event) *Facts {
	view := history.NewView(events)
	traffic, health := newTraffic(view), Health{view}
	orders := newOrders(view, traffic)
	commits := newCommits(view, traffic, orders)
	log := newLog(view, traffic, orders)
	return &Facts{
		History: view, Trial: view.Trial, Traffic: traffic, Orders: orders, Commits: commits, Log: log, Health: health,
		Publishes:      Publishes{view, traffic, log, health},
		Deliveries:     Deliveries{view, traffic, health},
		ExpectedEvents: ExpectedEvents{view, traffic, orders, log},
	}
}

// WithReason joins a statement and its reason. The reason may be empty.
func WithReason(statement, reason string) string {
	if reason == "" {
		return statement
	}
	return statement + ": " + reason
}

// AppendUnique appends a value unless the list has it already.
func AppendUnique[T comparable](list []T, value T) []T {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

// filter returns a new list of the values that match.
func filter[T any](list []T, matches func(T) bool) (kept []T) {
	for _, value := range list {
		if matches(value) {
			kept = append(kept, value)
		}
	}
	return kept
}
