package e2e

import (
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// A role that starts a process which a kill cannot reach is bad input. The fault-free run reports that, with the
// fix.
func TestTheFaultFreeRunReportsADaemon(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "relay-daemonizes"))
	_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "relay.0 left a process behind that holds its connections", "start it in the foreground")
}

// targetErrorJob is a job that returns a TargetError for every chain.
type targetErrorJob struct{ sweep.Job }

func (j targetErrorJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if len(s.Segments) == 0 {
		return j.Job.Execute(ctx, s, b, m)
	}
	return trial.Outcome{}, &trial.TargetError{Stage: trial.StageExit, Instance: "relay.0", What: "left a process behind"}
}
