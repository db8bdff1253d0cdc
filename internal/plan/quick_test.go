package plan_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/plan"
)

func quickCells(t *testing.T, target recordedTarget, recordings []plan.Recording) []plan.Cell {
	t.Helper()
	o := target.options()
	o.Quick = true
	return plan.New(recordings, o).Cells
}

// TestGoldenQuickCells pins the quick plan of each reference.
func TestGoldenQuickCells(t *testing.T) {
	for _, target := range recordedTargets {
		if target.orders == 1 {
			continue // the quick plan always has three orders
		}
		t.Run(target.dir, func(t *testing.T) {
			t.Parallel()
			cells := quickCells(t, target, target.recordings(t))
			checkGolden(t, filepath.Join("testdata", target.dir, "quick.cells"), cellLines(cells))
			if firsts := plan.QuickFirstFaultCells(cells); len(firsts) != 1 {
				t.Errorf("these cells get second faults: %v", firsts)
			}
		})
	}
}

// A timer's statement appears in a recording only if the machine is slow, so it must not get a cell. A statement that
// comes with every order gets one.
func TestOnlyTheExchangesOfEveryOrderAreInTheQuickPlan(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	for times, want := range map[int]bool{2: false, 3: true} {
		recordings := target.recordings(t)[:1]
		var h []history.Event
		count := 0
		for _, e := range recordings[0].History {
			h = append(h, e)
			if w := e.Wire; w != nil && w.Link == "relay.0/postgres" && w.Label == "update outbox" && w.N <= times {
				extra := *w
				extra.Label, extra.Conn = "delete leases", 99
				e.Wire = &extra
				h, count = append(h, e), count+1
			}
		}
		recordings[0].History = h
		got := slices.ContainsFunc(quickCells(t, target, recordings), func(c plan.Cell) bool { return c.Fault.At.Label == "delete leases" })
		if count == 0 || got != want {
			t.Errorf("a statement that runs %d times for three orders has a cell: %t", times, got)
		}
	}
}

func TestTheQuickPlanHasOnlyTheFaultsThatAreAskedFor(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	o := target.options()
	o.Quick, o.Faults = true, []faults.Kind{faults.Cut}
	cells := plan.New(target.recordings(t), o).Cells
	if len(cells) == 0 || slices.ContainsFunc(cells, func(c plan.Cell) bool { return c.Fault.Do != faults.Cut }) {
		t.Errorf("the cells are %v", cells)
	}
}

func TestTheRunOfRacesHasTheStepsOfEverySpecialRun(t *testing.T) {
	shape := recordedTargets[0].shape()
	runs := plan.QuickRuns(shape)
	races := runs[len(runs)-1]
	steps := 0
	for _, row := range plan.Catalogue() {
		if row.Workload != nil {
			steps += len(row.Workload(shape))
		}
	}
	if err := races.Scenario.Validate(); err != nil || len(runs) != 3 || races.Name != plan.RunRaces || len(races.Scenario.Workload) != steps {
		t.Errorf("%d runs, and the last is %+v: %v", len(runs), races, err)
	}
	if first := races.Scenario.Workload[0].Overlap; len(first) != 2 || first[0].Customer != first[1].Customer {
		t.Errorf("the empty tables do not get two orders of one customer: %+v", races.Scenario.Workload[0])
	}
	shape.CanRunTwoApps, shape.TakesConcurrentOrders = false, false
	if runs := plan.QuickRuns(shape); len(runs) != 2 {
		t.Errorf("a target without races has the runs %v", runs)
	}
}
