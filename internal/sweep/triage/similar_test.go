package triage

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// One bug shows at dozens of points. The sixth violation from faults on the same role is listed once for each kind
// of point, and is not replayed.
func TestTheSixthSimilarViolationIsNotTriaged(t *testing.T) {
	tr := newTestTriager(t)
	f := tr.Findings
	const property = "no-lost-event"
	commit, update := lost(t, `relay.0/postgres "commit" #1 after`), lost(t, `relay.0/postgres "update outbox" #2 after`)
	for range maxTriagedPerRole {
		if f.hasEnoughFindings(property, commit.Scenario, false) {
			t.Fatalf("%d violations are enough", len(f.allFindings))
		}
		f.allFindings = append(f.allFindings, &finding{
			property: property, faultedRoles: FaultedRoles(commit.Scenario), isReplayDone: true, isShrinkingDone: true,
			reportEntry: &report.Violation{Reproduced: report.Reproduced{Failed: 3, Runs: 3}},
		})
	}
	for _, v := range []Trial{commit, commit, update, lost(t, `relay.0/postgres "update outbox" #3 after`)} {
		if err := tr.AddTrial(t.Context(), v, "stepwise"); err != nil {
			t.Fatal(err)
		}
	}
	if len(f.allFindings) != maxTriagedPerRole || len(f.untriagedByProperty[property]) != 2 {
		t.Errorf("%d are looked into, and told beyond them are %+v, want two", len(f.allFindings), f.untriagedByProperty[property])
	}
	if !f.HasViolationForSameFaults(update.Scenario) {
		t.Error("the same point of another order is visited again")
	}
	if f.hasEnoughFindings(property, commit.Scenario, true) {
		t.Error("what a random scenario shows is not looked into")
	}
	if f.hasEnoughFindings(property, lost(t, `app.0/postgres "commit" #1 after`).Scenario, false) {
		t.Error("what another role shows is not looked into")
	}
	f.allFindings[0].reportEntry.Reproduced.Failed = 1
	if f.hasEnoughFindings(property, commit.Scenario, false) {
		t.Error("a violation that does not come back every time counts")
	}
}

// A violation that needs no fault is reported once, and not again for each random scenario. A cell belongs to a run that
// passed, so its violation is new.
func TestAViolationThatTakesNoFaultIsShownOnce(t *testing.T) {
	for isRandom, findings := range map[bool]int{true: 0, false: 1} {
		tr, v := newTestTriager(t), lost(t, `app.0/postgres "commit" #1 after`)
		v.IsRandom = isRandom
		shown := &report.Violation{Cells: 1, Reproduced: report.Reproduced{Failed: 1, Runs: 1}}
		tr.Findings.violationBySignature["no-lost-event "+noFault] = shown
		for i, r := range v.Judgement.Results { // two lost orders are one cell
			v.Judgement.Results[i].Violations = append(r.Violations, r.Violations...)
		}
		if err := tr.AddTrial(t.Context(), v, "stepwise"); err != nil {
			t.Fatal(err)
		}
		if n := len(tr.Findings.allFindings); n != findings || shown.Cells != 2-findings {
			t.Errorf("random: %t; it is shown %d times more, and was seen in %d trials", isRandom, n, shown.Cells)
		}
	}
}
