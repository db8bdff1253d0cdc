package search

import (
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// lateCommits derives the cells in which a commit lands between two statements of a relay:
// before each of its requests to Postgres that matter. What a relay reads in one statement and
// writes in the next may have changed between. Only what Postgres answers can tell a relay of
// the commit, so its exchanges with the broker need no cells of their own.
//
// In the overlap run it is the late commit, while the early order is under way: the recorded
// run lets it go when the relay has done with the early order. In the stepwise run it is that
// of the next order, of the same customer, while the first one is under way.
func (d *deriver) lateCommits() {
	begun, sent := overlapBegins(d.rec), 0
	var late *commit
	switch d.rec.Run.Name {
	case RunOverlap:
		if late = lateCommit(d.rec.History, begun); late != nil {
			sent = late.at
		}
	case RunStepwise:
		if all := stretches(d.rec); len(all) > 1 {
			begun, sent, late = all[0].from, all[0].until, nextCommit(d.rec.History, all[1].from, "")
		}
	}
	if late == nil {
		return
	}
	for _, e := range d.all {
		if e.link.Role != "relay" || e.link.Server != faults.Postgres || e.sent < begun || e.sent > sent {
			continue
		}
		if e.idle() || e.blind || setup(e.label) {
			continue
		}
		d.add(faults.Fault{At: e.point(faults.Before, d.shared[e.link.Role]), Do: faults.Hold, Until: late.after}, rankLate)
	}
}

// commitDuringStart derives the cells of the stepwise run in which the first order commits just
// before a relay changes rows while it starts: one that has counted what is there, and then
// empties the table, takes the order's event along. What a relay adds for itself, a position or
// a slot, it makes when it is deployed, before there are orders.
func (d *deriver) commitDuringStart() {
	if d.rec.Run.Name != RunStepwise {
		return
	}
	first := nextCommit(d.rec.History, 0, "")
	if first == nil {
		return
	}
	var looked *exchange
	for _, e := range d.all {
		if e.link.Role != "relay" || e.link.Server != faults.Postgres {
			continue
		}
		verb, _, _ := strings.Cut(e.label, " ")
		takes := verb == "truncate" || verb == "delete" || verb == "update"
		known := len(d.cells)
		if takes && e.sent < first.at && e.effect() {
			d.add(faults.Fault{At: e.point(faults.Before, d.shared[e.link.Role]), Do: faults.Hold, Until: first.after}, rankLate)
		}
		if len(d.cells) > known && looked != nil { // the order is not to be there before the look
			s := &d.cells[known].Scenario
			s.Faults = append([]faults.Fault{{At: first.before, Do: faults.Hold, Until: looked.point(faults.After, d.shared[e.link.Role])}}, s.Faults...)
		}
		if verb == "select" {
			looked = &e
		}
	}
}
