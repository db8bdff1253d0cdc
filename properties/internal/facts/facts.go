// Package facts derives from a history what the rules need to know: which orders committed, what
// the broker's log holds, what became of each publish and each delivery, and whether the system
// was healthy at the end. It decides no verdict.
//
// A method whose name begins with Why returns a reason for the user, or "" if there is none.
// A method that takes an order or an event answers from an index, so that judging takes time in proportion to the
// history. The lists that it returns are shared: clone one before you change it.
// A number called seq is the [history.Event.Seq] of an event.
package facts

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Facts holds everything that is known about one trial, grouped by topic. The value does not change after [New]
// has built it.
type Facts struct {
	// History has only one destination. Whole has all, and is the same view if the trial has only one.
	History, Whole *history.View
	// Further holds the facts of each destination after the first. They have no such list themselves.
	Further        []*Facts
	Trial          *history.Trial
	Noun           brokers.Noun
	Database       databases.Descriptor
	Traffic        *Traffic
	Orders         *Orders
	Commits        *Commits
	Log            *Log
	Effects        Effects
	Health         Health
	Publishes      Publishes
	Deliveries     Deliveries
	ExpectedEvents ExpectedEvents
	Operations     Operations
	Delays         Delays
	Restarts       Restarts
	Outbox         eventpath.Outbox
	// GiveUps knows the traces of the events that the sender has given up. IsGivenUp holds the orders that they excuse.
	GiveUps   *history.GiveUps
	IsGivenUp map[string]bool
	Parking   *history.Parking
}

// New derives the facts from a history. The result is meaningful only if the history is valid.
func New(events []history.Event) *Facts {
	whole, giveUps := history.NewView(events), history.GiveUpsOf(events)
	if len(whole.Trial.Destinations) == 0 || whole.Trial.Focus != "" {
		return newFacts(whole, whole, giveUps)
	}
	f := newFacts(history.NewView(history.At(events, faults.Broker)), whole, giveUps)
	for _, d := range history.FurtherDestinations(whole.Trial) {
		f.Further = append(f.Further, newFacts(history.NewView(history.At(events, d.Server)), whole, giveUps))
	}
	return f
}

func newFacts(view, whole *history.View, giveUps *history.GiveUps) *Facts {
	traffic, health := newTraffic(view), newHealth(view)
	orders := newOrders(view, traffic, health)
	commits := newCommits(view, traffic, orders)
	log := newLog(view, traffic, orders)
	deliveries := newDeliveries(view, traffic, health)
	outbox := eventpath.OutboxOf(view, eventpath.Hints{})
	return &Facts{
		GiveUps: giveUps, IsGivenUp: giveUps.Excused(nil), Outbox: outbox, Parking: history.ParkingOf(view.Events),
		History: view, Whole: whole, Trial: view.Trial, Noun: view.Noun, Database: view.Database, Traffic: traffic, Orders: orders, Commits: commits, Log: log, Health: health,
		Delays:         newDelays(whole, orders),
		Effects:        newEffects(view),
		Operations:     Operations{view, traffic, orders, log, outbox},
		Publishes:      newPublishes(view, traffic, log, health),
		Deliveries:     deliveries,
		Restarts:       Restarts{view, traffic, log, deliveries},
		ExpectedEvents: newExpectedEvents(view, orders, commits, log, health, outbox),
	}
}

// WithReason joins a statement and its reason. The reason may be empty.
func WithReason(statement, reason string) string {
	if reason == "" {
		return statement
	}
	return statement + ": " + reason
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

// appendOnce appends a value to a list that is built in order, unless the value is already the list's last.
func appendOnce[T comparable](list []T, value T) []T {
	if len(list) > 0 && list[len(list)-1] == value {
		return list
	}
	return append(list, value)
}

// Unique returns a new list of the values, each once, in the order in which they first appear.
func Unique[T comparable](list []T) []T {
	seen := make(map[T]bool, len(list))
	return filter(list, func(value T) bool {
		isNew := !seen[value]
		seen[value] = true
		return isNew
	})
}
