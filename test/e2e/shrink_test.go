package e2e

import (
	"context"
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// savedScenario loads the saved scenario of a violation.
func savedScenario(t *testing.T, v report.Violation) scenario.Scenario {
	t.Helper()
	s, err := scenario.Load(v.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Shrinking a sweep's cell removes orders and keeps the fault.
func TestCellsAreShrunkToTheirOrders(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, findBuiltin(t, "save-then-send").Target)
	text := withFaults(threeOrders, faultAt(`app.0/postgres "commit" #3 unanswered`, "kill"))
	v, err := r.try(t.Context(), 0, parseScenario(t, text))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if len(violations(r)) != 1 {
		t.Fatalf("%d findings: %s", len(violations(r)), judgementText(v))
	}
	x := violations(r)[0]
	if x.Shrunk == nil || x.Shrunk.From != (report.Size{Orders: 3, Faults: 1}) {
		t.Fatalf("not shrunk: %+v", x.Shrunk)
	}
	small := savedScenario(t, x)
	want := parseScenario(t, withFaults("workload:\n  - place: {order: o3, customer: c2}\n", faultAt(`app.0/postgres "commit" of "insert orders" for o3 #1 unanswered`, "kill")))
	if !reflect.DeepEqual(small, want) || x.Order != "o3" {
		t.Errorf("%s of %+v, want %+v", x.Order, small, want)
	}
	if x.Reproduced.Failed != x.Reproduced.Runs || !r.Findings.HasViolationForSameFaults(v.Scenario) {
		t.Errorf("the finding is %+v with %+v", x, x.Reproduced)
	}
}

// noRaceJob is a job that runs only one relay in trials without faults. Otherwise, on a busy machine, the race
// between two relays can happen ten times in a row without holds.
type noRaceJob struct{ sweep.Job }

func (j noRaceJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if len(s.Faults) == 0 {
		s.Replicas = 1
	}
	return j.Job.Execute(ctx, s, b, m)
}
