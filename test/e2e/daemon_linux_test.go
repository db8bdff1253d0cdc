package e2e

import (
	"context"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// targetErrorJob is a job that returns a TargetError for every chain.
type targetErrorJob struct{ sweep.Job }

func (j targetErrorJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if len(s.Segments) == 0 {
		return j.Job.Execute(ctx, s, b, m)
	}
	return trial.Outcome{}, &trial.TargetError{Stage: trial.StageExit, Instance: "relay.0", What: "left a process behind"}
}
