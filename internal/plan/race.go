package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// addRaces adds the cells in which an order commits just before a statement of a relay. The order is
// the late one of an overlap, the customer's second while the relay works on the first, or the
// first while the relay starts.
func (d *deriver) addRaces() {
	if !d.options.wantsKind(faults.Hold) {
		return
	}
	if late, _ := d.run.overlapCommits(); late != nil {
		d.addRacesBetween(late, d.run.overlapStart(), late.Index)
	}
	if first := d.run.traffic.NextCommit(0, ""); first != nil && d.run.Name == RunStepwise {
		if second := d.run.secondCommit(); second != nil {
			d.addRacesBetween(second, d.run.steps[0].from, d.run.steps[0].until)
		}
		d.addRacesBetween(first, 0, first.Index-1)
	}
}

// addRacesBetween puts the commit before each statement of a relay between two indexes of the history.
// From index 0 the relay is starting, and only statements that can remove rows count, because a
// position or a slot is created before there are orders.
func (d *deriver) addRacesBetween(commit *traffic.Commit, from, until int) {
	starting := from == 0
	var lastRead *faults.Point
	for _, e := range d.run.exchanges {
		// A relay learns of a commit only from Postgres.
		if !e.WithPostgres(faults.Relay) || e.Sent < from || e.Sent > until {
			continue
		}
		removesRows := e.HasEffect() && slices.Contains([]label.Label{label.Truncate, label.Delete, label.Update}, e.Label.Verb())
		if !starting && e.IsWork() && !e.NamedByReply || starting && removesRows {
			holds := commit.Between(lastRead, d.run.point(e, faults.Before))
			d.add(holds[len(holds)-1], rankLateCommit, holds[:len(holds)-1]...)
		}
		if starting && e.Label.Verb() == label.Select {
			lastRead = d.run.point(e, faults.After)
		}
	}
}
