package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// hold is the one rule for races: the request at a point is held until another point has passed.
// The cells and the proposals of this package differ only in which two points they choose.
func hold(request, until *faults.Point) faults.Fault {
	return faults.Fault{At: request, Do: faults.Hold, Until: until}
}

// between are the holds by which the commit lands between two steps of another instance: what that one has
// read is no longer true when it acts. Looked is nil where the workload has the commit come late enough.
func (c *commit) between(looked, acts *faults.Point) (holds []faults.Fault) {
	if looked != nil {
		holds = append(holds, hold(c.before, looked))
	}
	return append(holds, hold(acts, c.after))
}

// races derives the cells in which an order commits just before a statement of a relay: the late order of
// an overlap, the customer's second order while the relay is at the first, and the first order while it starts.
func (d *deriver) races() {
	h, begun := d.rec.History, overlapBegins(d.rec)
	if late := lateCommit(h, begun); late != nil {
		d.race(late, begun, late.at)
	}
	if first := nextCommit(h, 0, ""); first != nil && d.rec.Run.Name == RunStepwise {
		if all := stretches(d.rec); len(all) > 1 {
			d.race(nextCommit(h, all[1].from, ""), all[0].from, all[0].until)
		}
		d.race(first, 0, first.at-1)
	}
}

// race lands a commit before each statement of a relay in a part of the history. Of a start, which is
// from 0, only those count that take rows away: a position or a slot is made before there are orders.
func (d *deriver) race(c *commit, from, until int) {
	var looked *faults.Point
	for _, e := range d.all {
		// Only Postgres can tell a relay of a commit.
		if c == nil || !e.withPostgres("relay") || e.sent < from || e.sent > until {
			continue
		}
		verb, _, _ := strings.Cut(e.label, " ")
		if from > 0 && !e.idle() && !e.blind && !setup(e.label) || from == 0 && e.effect() && slices.Contains([]string{"truncate", "delete", "update"}, verb) {
			holds := c.between(looked, d.point(e, faults.Before))
			d.add(holds[len(holds)-1], rankLate, holds[:len(holds)-1]...)
		}
		if from == 0 && verb == "select" {
			looked = d.point(e, faults.After)
		}
	}
}

// LongTransaction derives the cell of the overlap run in which the first order's transaction
// has been open for long when the second one comes, and commits last. A relay that looks some
// time back for late commits, or stays that much behind the clock, passes over the first order.
//
// None where holds are not asked for, or only some points, and where the app ends no
// transaction by itself.
func LongTransaction(rec Recording, o Options) []Cell {
	if !o.wants(faults.Hold) || o.Points != "" {
		return nil
	}
	begun := overlapBegins(rec)
	late, early := lateCommit(rec.History, begun), earlyCommit(rec.History, begun)
	if late == nil || early == nil {
		return nil
	}
	f := hold(late.before, early.after)
	if !history.OnlyCommits(late.before.Label) {
		// That request has to reach the server, where the overlap keeps it: the other one comes behind it.
		f = hold(early.before, late.before)
	}
	steps := slices.Clone(rec.Run.Scenario.Workload)
	for i := range steps {
		if len(steps[i].Overlap) > 0 {
			steps[i].Open = outlasting
		}
	}
	rec.Run.Scenario.Workload = steps
	return []Cell{rec.cell(f)}
}
