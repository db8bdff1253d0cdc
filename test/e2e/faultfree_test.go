package e2e

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// undecidedJob is a job whose first trials have no verdict, because it adds a harness problem to their histories.
type undecidedJob struct {
	sweep.Job
	times int
	n     int
}

func (j *undecidedJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	out, err := j.Job.Execute(ctx, s, b, m)
	if j.n++; j.n <= j.times && err == nil {
		last := len(out.History) - 1
		problem := properties.Event{Seq: last + 1, At: out.History[last].At, Kind: properties.KindProblem, Problem: "the machine was busy"}
		end := out.History[last]
		end.Seq++
		out.History = append(out.History[:last:last], problem, end)
	}
	return out, err
}

// cutPublishJob is a job that cuts the relay's first publish in its first trials, as if the publish had timed out.
type cutPublishJob struct {
	sweep.Job
	times, n int
}

func (j *cutPublishJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if j.n++; j.n > j.times {
		return j.Job.Execute(ctx, s, b, m)
	}
	var err error
	if s.Faults, err = faults.ParseFaults(`cut at relay.0/broker "publish" #1 before`); err != nil {
		return trial.Outcome{}, err
	}
	return j.Job.Execute(ctx, s, b, m)
}
