package e2e

import (
	"context"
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

// noRaceJob is a job that runs only one relay in trials without faults. Otherwise, on a busy machine, the race
// between two relays can happen ten times in a row without holds.
type noRaceJob struct{ sweep.Job }

func (j noRaceJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if len(s.Faults) == 0 {
		s.Replicas = 1
	}
	return j.Job.Execute(ctx, s, b, m)
}
