// Package sweep tests one target. It records the fault-free runs, gets the cells from package plan,
// has package trial execute them, has package properties judge the histories, and passes the judged
// trials to package triage.
//
// A [Run] goes through these phases. The scheduler takes cells from a queue and gives them to the
// workers of a [Pool]. Every trial passes through retry.go, which has the only retry policy.
//
// The package starts no server. It gets its jobs from outside, so its tests use a fake [Job].
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Options are the fields of harness.Options that concern one run, with all defaults filled in.
// That type documents them.
type Options struct {
	Orders, Depth, Chain, ExploreTrials, Replays int
	Faults                                       []faults.Kind
	Points, Out, KeepLogs                        string
	Budget, Explore                              time.Duration
	ProveOverdue, SkipSweep, StopAtFirst         bool
	Shard                                        report.Shard
	Seed                                         uint64
	Progress                                     func(Progress)
	Log                                          *slog.Logger
}

// InputError says that the options, the target or the scenario are invalid.
type InputError struct{ What string }

func (e *InputError) Error() string { return e.What }

// Invalid returns an [InputError] with a formatted message.
func Invalid(format string, args ...any) error { return &InputError{fmt.Sprintf(format, args...)} }

// Servers is what a run needs to know about the servers that its jobs use.
type Servers struct {
	// Postgres and Broker are the versions, as the result shows them.
	Postgres, Broker string
	// AutoCommitInterval is how often the broker's clients acknowledge by themselves; 0 if they never do.
	AutoCommitInterval time.Duration
	// TempDir is a folder that is deleted together with the servers.
	TempDir string
}

// Run is one test of one target. It owns the parts that the phases share.
type Run struct {
	Target    targets.Target
	Options   Options
	Servers   Servers
	Pool      *Pool
	Budget    Budget
	Recorder  *Recorder
	Baselines *Baselines
	Findings  *triage.Findings
	// PassedFirstLook names the cells that passed in the first look.
	PassedFirstLook []string

	start       time.Time
	judge       func([]properties.Event) properties.Judgement // [properties.Judge], except in tests
	progress    *progressMeter
	coverage    *coverage
	hazards     int // how many hazards have got cells
	planDigest  string
	explored    *report.Explored
	interrupted bool
}

// New returns a run that has executed nothing yet. Its duration and its budget count from start.
func New(target targets.Target, o Options, servers Servers, pool *Pool, start time.Time) *Run {
	r := &Run{Target: target, Options: o, Servers: servers, Pool: pool, Baselines: newBaselines(target), Findings: triage.NewFindings(), start: start, judge: properties.Judge, coverage: newCoverage()}
	r.Recorder = &Recorder{run: r, repeats: map[string][]plan.Recording{}}
	r.progress = &progressMeter{options: &r.Options, findings: r.Findings, seconds: timesheet{}}
	return r
}

// Execute goes through all phases that the options ask for. After an error, the result has what
// was found until then.
func (r *Run) Execute(ctx context.Context) (report.Result, error) {
	r.Budget = NewBudget(r.Options.Budget, r.start)
	err := cmp.Or(r.executePhases(ctx), r.Pool.StopAddedJobs())
	if r.interrupted = err != nil; errors.Is(err, context.Canceled) {
		r.Findings.AddUnknownReason(report.ReasonInterrupted)
	} else if err != nil {
		r.Findings.AddUnknownReason("the run did not finish: " + err.Error())
	}
	return r.Result(), err
}

func (r *Run) executePhases(ctx context.Context) error {
	o := r.Options
	if o.StopAtFirst && !o.SkipSweep {
		if err := r.firstLook(ctx); err != nil || r.Stopped() {
			return err
		}
	}
	// Faults show nothing about a target that fails without them, or whose ledgers are empty.
	if err := r.Recorder.RecordAll(ctx); err != nil || r.Stopped() || !r.Recorder.AllPassed {
		return err
	}
	if err := r.Recorder.ensureBatchBaseline(ctx); err != nil {
		return err
	}
	if !o.SkipSweep {
		if r.Budget.spent() && len(r.PassedFirstLook) == 0 {
			r.Findings.AddUnknownReason(fmt.Sprintf("the budget of %v was spent before the first cell: the fault-free runs took %.1f s, and the cells are planned from them; set a longer --budget",
				r.Budget.total, time.Since(r.start).Seconds()))
		}
		if err := r.Sweep(ctx); err != nil || r.Stopped() {
			return err
		}
	}
	if o.Explore > 0 || o.ExploreTrials > 0 {
		return r.explore(ctx)
	}
	return nil
}

// Stopped reports whether the run stops at its first violation, and the triage of that violation has finished.
func (r *Run) Stopped() bool {
	_, refined := r.Findings.FirstConfirmed()
	return r.Options.StopAtFirst && refined
}

// errIfStopped returns the error that ends a phase once the run has stopped.
func (r *Run) errIfStopped() error {
	if r.Stopped() {
		return parallel.ErrStop
	}
	return nil
}
