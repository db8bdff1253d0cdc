package search

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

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
	late := lateCommit(rec.History, begun)
	if late == nil {
		return nil
	}
	early := earlyCommit(rec.History, begun)
	if early == nil {
		return nil
	}
	f := faults.Fault{At: late.before, Do: faults.Hold, Until: early.after}
	if !history.OnlyCommits(late.before.Label) {
		// That request has to reach the server, where the overlap keeps it: the other one comes behind it.
		f.At, f.Until = early.before, late.before
	}
	s := rec.Run.Scenario
	s.Workload = slices.Clone(s.Workload)
	for i := range s.Workload {
		if len(s.Workload[i].Overlap) > 0 {
			s.Workload[i].Open = outlasting
		}
	}
	s.Faults = []faults.Fault{f}
	return []Cell{{Run: rec.Run.Name, Fault: f, Scenario: s, Rank: rankBetween}}
}
