package harness

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// undecided is a job whose first trials show that the harness met a problem.
type undecided struct {
	sweep.Job
	times int
	n     int
}

func (j *undecided) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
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

// impatient is a job in whose first trials a relay gives its first publish up.
type impatient struct {
	sweep.Job
	times, n int
}

func (j *impatient) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if j.n++; j.n > j.times {
		return j.Job.Execute(ctx, s, b, m)
	}
	var err error
	if s.Faults, err = faults.ParseFaults(`cut at relay.0/broker "publish" #1 before`); err != nil {
		return trial.Outcome{}, err
	}
	return j.Job.Execute(ctx, s, b, m)
}
