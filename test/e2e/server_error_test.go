package e2e

import (
	"context"
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// errServer simulates a server's timeout.
var errServer = errors.New("make the trial's stream: nats: timeout")

// serverErrorJob is a job that returns errServer for some trials.
type serverErrorJob struct {
	sweep.Job
	// hit selects those trials. n counts all trials so far.
	hit  func(s scenario.Scenario, n int) bool
	n    int
	hits int
}

func (j *serverErrorJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	j.n++
	if j.hit(s, j.n) {
		j.hits++
		return trial.Outcome{}, errServer
	}
	return j.Job.Execute(ctx, s, b, m)
}

// injectServerErrors makes the run's only job return errServer for the trials that hit selects.
func injectServerErrors(r *run, hit func(s scenario.Scenario, n int) bool) *serverErrorJob {
	j := &serverErrorJob{Job: r.Pool.Jobs[0], hit: hit}
	r.Pool.Jobs = []sweep.Job{j}
	return j
}

// killsOfPublish returns a run whose sweep only kills the relay at its first publish.
func killsOfPublish(t *testing.T, target targets.Target) *run {
	t.Helper()
	r := prepareRun(t, borrowSession(t), target)
	r.Options.Orders, r.Options.Faults, r.Options.PointFilter, r.Options.Depth = 1, []faults.Kind{faults.Kill}, `relay.0/broker "publish" #1`, harness.DepthSingle
	return r
}
