package sweep

import (
	"context"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Job executes one trial at a time on its own servers. Outside tests it is a *[trial.Job].
type Job interface {
	Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o trial.Options) (trial.Outcome, error)
	// WhyNotApplicable says why the scenario cannot run with the job's target and servers, or returns "".
	WhyNotApplicable(s scenario.Scenario) string
	// EndSystem ends the processes that the last trial has left running.
	EndSystem() error
}

// CreateJobs fills Pool.Jobs by calling create for each of them, in parallel. The time budget ends these calls, because
// the schema step may start the target. That is no error: the run then executes no trial, and its verdict is unknown.
func (r *Run) CreateJobs(ctx context.Context, create func(ctx context.Context, i int) (Job, error)) error {
	limited, jobs := ctx, r.Pool.Jobs
	var budget Budget
	// Random scenarios have their own time, so they need the jobs in any case.
	if o := r.Options; o.Budget > 0 && !o.explores() {
		var cancel context.CancelFunc
		budget = NewBudget(o.Budget, r.startedAt)
		limited, cancel = context.WithDeadline(ctx, budget.deadline)
		defer cancel()
	}
	err := parallel.All(len(jobs), func(i int) (err error) {
		jobs[i], err = create(limited, i)
		return err
	})
	// A dial can time out at the deadline before the context has ended, so only the clock tells whether the budget is the cause.
	if err == nil || !budget.isUsedUp() || ctx.Err() != nil {
		return err
	}
	r.Pool = &Pool{Jobs: []Job{jobWithoutSchema{}}}
	return nil
}

// jobWithoutSchema stands for the jobs whose schema step the time budget has ended.
type jobWithoutSchema struct{}

// Execute implements [Job].
func (jobWithoutSchema) Execute(context.Context, scenario.Scenario, *properties.Baseline, trial.Options) (trial.Outcome, error) {
	return trial.Outcome{}, trial.ErrGivenUp
}

// WhyNotApplicable implements [Job].
func (jobWithoutSchema) WhyNotApplicable(scenario.Scenario) string { return "" }

// EndSystem implements [Job].
func (jobWithoutSchema) EndSystem() error { return nil }
