package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// addCommitRaces adds the cells in which an order commits just before a statement of a relay. It does so for three
// commits. One is the later commit of two overlapping orders. Another is the commit of a customer's second order
// while the relay works on the first order. The last is the commit of the first order while the relay starts.
func (d *cellBuilder) addCommitRaces() {
	if !d.options.wantsFaultKind(faults.Hold) {
		return
	}
	if late, _ := d.run.overlapCommits(); late != nil {
		d.addCommitRacesBetween(late, d.run.overlapStartIndex(), late.HistoryIndex)
	}
	if first := d.run.traffic.NextCommit(0, ""); first != nil && d.run.Name == RunStepwise {
		if second := d.run.commitOfSecondStep(); second != nil {
			d.addCommitRacesBetween(second, d.run.steps[0].startIndex, d.run.steps[0].endIndex)
		}
		d.addCommitRacesBetween(first, 0, first.HistoryIndex-1)
	}
}

// addCommitRacesBetween adds a cell for each statement of a relay between two history indexes. In each cell, the
// commit happens just before that statement. If the argument from is 0, the relay is still starting, and only
// statements that can remove rows get a cell. The other statements are skipped because a relay creates its cursor
// or replication slot before any order exists.
func (d *cellBuilder) addCommitRacesBetween(commit *history.CommitPoints, from, until int) {
	starting := from == 0
	var lastRead *faults.Point
	for _, e := range d.run.exchanges {
		// A relay learns of a commit only from Postgres.
		if !e.IsBetween(faults.Relay, faults.Postgres) || e.SentIndex < from || e.SentIndex > until {
			continue
		}
		removesRows := e.HasVisibleEffect() && slices.Contains([]label.Kind{label.KindTruncate, label.KindDelete, label.KindUpdate}, e.Kind)
		if !starting && e.IsWork() && !e.LabelDependsOnReply || starting && removesRows {
			holds := commit.HoldsToCommitBetween(lastRead, d.run.faultPoint(e, faults.Before))
			d.addCell(holds[len(holds)-1], rankLateCommit, holds[:len(holds)-1]...)
		}
		if starting && e.Kind == label.KindSelect {
			lastRead = d.run.faultPoint(e, faults.After)
		}
	}
}
