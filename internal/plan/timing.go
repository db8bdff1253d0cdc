package plan

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// The proposals of this file bring back what time decided in a failing trial: how soon a relay was up, and how late a reply came.

// racesAgain proposes a failing scenario with its relay's beginning behind the commit that it came behind,
// the last one first. A relay begins where it makes a slot, and, for a fault at an idle poll, with its
// first poll. Whether an order is there by then depends on how soon the relay is up.
func racesAgain(h []properties.Event, s scenario.Scenario) (list []scenario.Scenario) {
	var last *commit
	next := nextCommit(h, 0, "")
	for _, e := range read(h) {
		polls := e.n == 1 && slices.ContainsFunc(s.Faults, func(f faults.Fault) bool {
			return f.At != nil && f.At.Link.Matches(e.link) && f.At.Label == e.label+" idle"
		})
		if e.blind || !polls && !history.MakesSlot(e.label) {
			continue
		}
		for next != nil && next.at < e.done {
			last, next = next, nextCommit(h, next.at+1, "")
		}
		if last == nil {
			continue
		}
		struck := lastStruck(h[:last.at], s)
		if struck != nil && struck.Link.Instance == last.before.Link.Instance {
			struck = nil
		}
		list = slices.Insert(list, 0, with(s, last.between(struck, e.point(faults.Before, false))...))
	}
	return list
}

// lastStruck is the point of the scenario's fault that struck last; nil if none did at a point.
func lastStruck(h []properties.Event, s scenario.Scenario) *faults.Point {
	for _, e := range slices.Backward(h) {
		if e.Fault != nil && e.Fault.What == "fired" && e.Fault.Index < len(s.Faults) {
			return s.Faults[e.Fault.Index].At
		}
	}
	return nil
}

// slowMost bounds how many replies are made late, nearest to the violation first.
const slowMost = 4

// slowed proposes the scenario with a reply that is late. No hold keeps the order of
// a message and a timer: an instance on a busy machine gives up on a reply that was
// there, or is about to be. It shows as a transaction that was rolled back beside
// another exchange of the instance, and a hang at that exchange makes it give
// up every time.
func slowed(history []properties.Event, s scenario.Scenario, places []int) (list []scenario.Scenario) {
	all := read(history)
	var waited []exchange
	for _, end := range all {
		if end.label != "rollback" {
			continue
		}
		var last *exchange
		for i := range all {
			x := &all[i]
			if x.link.Instance != end.link.Instance || x.link == end.link || x.shape != twoWay || x.done < 0 || setup(x.label) {
				continue
			}
			// Sent in the transaction, or while it ended.
			if x.came < max(end.came, end.done) && x.came > end.begun(all) {
				last = x
			}
		}
		if last != nil {
			waited = append(waited, *last)
		}
	}
	slices.SortStableFunc(waited, func(a, b exchange) int {
		return cmp.Compare(distance(places, a.came), distance(places, b.came))
	})
	// A fault that found nothing to strike had no part in it.
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f faults.Fault) bool { return firedAt(history, f) < 0 })
	for _, x := range waited[:min(len(waited), slowMost)] {
		list = append(list, with(s, faults.Fault{At: x.point(faults.Unanswered, false), Do: faults.Hang}))
	}
	return list
}

// begun is where the transaction began that the exchange ended.
func (e exchange) begun(all []exchange) (place int) {
	for _, y := range all {
		if y.conn == e.conn && y.came < e.came && y.label == "begin" {
			place = y.came
		}
	}
	return place
}

// firedAt is the place of the history at which a fault fired; -1 where it did not.
func firedAt(history []properties.Event, f faults.Fault) int {
	text := f.String()
	return slices.IndexFunc(history, func(e properties.Event) bool {
		return e.Fault != nil && e.Fault.What == "fired" && e.Fault.Text == text
	})
}
