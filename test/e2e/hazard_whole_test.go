//go:build whole

package e2e

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// During an outage the relay confirms a position beyond an unpublished event, but loses nothing. The sweep then
// plans the crash that loses the event.
func TestAnEarlyConfirmationLeadsToACrashCell(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-confirms-by-a-timer")
	target.Claims = nil
	r := prepareRun(t, s, target)
	outage := parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "cut")))
	outage.Faults[0].For = 2 * time.Second
	v, err := r.try(t.Context(), 0, outage)
	if err != nil || v.Judgement.Verdict != properties.Pass {
		t.Fatalf("%v\n%s", err, judgementText(v))
	}
	hazard, found := triage.ViolationOf(v.Judgement, properties.PositionNeverPassesDelivery, "")
	rec := plan.Recording{Run: plan.Run{Name: plan.RunStepwise, Scenario: outage}, History: v.History}
	if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	cells := plan.HazardCells(rec, r.Recorder.Recordings[0], hazard.EventID)
	if !found || len(cells) != 3 {
		t.Fatalf("the cells are %v\n%s", cells, judgementText(v))
	}
	crash := cells[1].Scenario
	if v, err = r.recheck(t.Context(), 0, crash); err != nil || !v.AllFaultsFired() || !triage.Violates(v.Judgement, properties.NoLostEvent) {
		t.Errorf("%s loses nothing: %v\n%s", cells[1], err, judgementText(v))
	}
	if v := runTrials(t, s, findBuiltin(t, "cdc").Target, crash, 1)[0]; v.Judgement.Verdict != properties.Pass {
		t.Errorf("the reference: %s\n%s", v.Judgement.Verdict, judgementText(v))
	}
}
