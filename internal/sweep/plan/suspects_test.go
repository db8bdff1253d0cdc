package plan_test

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestAPublishThatNobodyConfirmsIsCutFirst(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	recordings := target.recordings(t)[:1]
	var h []history.Event
	for _, e := range recordings[0].History {
		if e.Wire != nil && e.Wire.Label == "publish" {
			if e.Wire.What != history.WireRequest {
				continue
			}
			e.Wire = new(*e.Wire)
			e.Wire.What = history.WireOneWay
		}
		e.Seq = len(h) + 1
		h = append(h, e)
	}
	recordings[0].History = h
	cells := quickCells(t, target, recordings)
	if first := cells[0]; !first.IsSuspect() || first.Fault.Do != faults.Cut || len(first.Scenario.Workload) != 1 {
		t.Errorf("the first cell is %+v", first)
	}
	for _, c := range cells {
		if !slices.ContainsFunc(c.Scenario.Faults, func(f faults.Fault) bool { return f.String() == c.Fault.String() }) {
			t.Errorf("the scenario of %s has the faults %v", c, c.Scenario.Faults)
		}
	}
}

func TestOnlyAStatementWithoutATableOfTheTargetMayBeADrivers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{"select version()": true, "select pg_type idle": true, "savepoint": true, "select subscriptions": false} {
		c := plan.Cell{MayNotRecur: true, Fault: faults.Fault{Do: faults.Cut, At: &faults.Point{Label: text}}}
		if c.MayBeOfDriver() != want {
			t.Errorf("%q may be a driver's: %t", text, !want)
		}
	}
}
