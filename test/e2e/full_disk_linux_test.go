package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// lossyTrial returns a run of a target that loses events, and a trial that shows a loss.
func lossyTrial(t *testing.T) (*run, triage.Trial) {
	t.Helper()
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "save-then-send").Target)
	r.Options.Replays = 1
	sc := plan.Runs(sweep.TargetShape(r.Target, 1))[0].Scenario
	fault, err := faults.ParseFaults(`kill at app.0/postgres "commit" #1 unanswered`)
	if err != nil {
		t.Fatal(err)
	}
	sc.Faults = fault
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	return r, v
}

// triageViolation triages the trial and returns its only violation.
func triageViolation(t *testing.T, r *run, v triage.Trial) report.Violation {
	t.Helper()
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatalf("the run ended: %v", err)
	}
	result := r.Result()
	if result.Verdict != properties.Fail {
		t.Fatalf("the verdict is %s", result.Verdict)
	}
	return reproducedViolation(t, result, properties.NoLostEvent)
}
