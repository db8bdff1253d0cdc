//go:build whole

package harness

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// An outage shows a position that passes an event, and loses nothing. The crash that does is tried next.
func TestAHazardIsStruckNext(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-confirms-by-a-timer")
	target.Claims = nil
	r := prepared(t, s, target)
	outage := parse(t, faulted(oneOrder, at(`relay.0/broker "publish" #1 before`, "cut")))
	outage.Faults[0].For = 2 * time.Second
	v, err := r.try(t.Context(), 0, outage)
	if err != nil || v.Judgement.Verdict != properties.Pass {
		t.Fatalf("%v\n%s", err, toldOf(v))
	}
	hazard, found := triage.ViolationOf(v.Judgement, properties.PositionNeverPassesDelivery, "")
	cells := plan.HazardCells(plan.Recording{Run: plan.Run{Name: plan.RunStepwise, Scenario: outage}, History: v.History}, hazard.EventID)
	if !found || len(cells) != 2 {
		t.Fatalf("the cells are %v\n%s", cells, toldOf(v))
	}
	crash := cells[0].Scenario
	if v, err = r.tryAgain(t.Context(), 0, crash); err != nil || !v.AllFired() || !triage.Violates(v.Judgement, properties.NoLostEvent) {
		t.Errorf("%s loses nothing: %v\n%s", cells[0], err, toldOf(v))
	}
	if v := attempt(t, s, find(t, "cdc").Target, crash, 1)[0]; v.Judgement.Verdict != properties.Pass {
		t.Errorf("the reference: %s\n%s", v.Judgement.Verdict, toldOf(v))
	}
}
