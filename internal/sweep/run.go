// Package sweep tests one target. It records the fault-free runs, gets the cells from package plan, and executes
// the cells with package trial. It then judges the histories with package properties, and passes the judged trials
// to package triage.
//
// A [Run] holds the state of one such test. The scheduler takes cells from a queue and gives them to the workers
// of a [Pool]. Package gate decides when a trial is repeated, and which trial counts.
//
// This package starts no server. The caller supplies the jobs, so the tests can use a fake [Job].
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Options holds the fields of harness.Options that concern one run, with all defaults filled in. See
// harness.Options for the meaning of each field.
type Options struct {
	// NoteOnRoutes says which missing keys of the manifest its routes stand for, or "".
	NoteOnRoutes                                         string
	Orders, Depth, TrialsPerBoot, ExploreTrials, Replays int
	Faults                                               []faults.Kind
	PointFilter, Route, OutputDir, KeepLogsDir           string
	ReplayFlags                                          []string
	Budget, ExploreTime                                  time.Duration
	Quick, FinishOverdueTrials, SkipSweep, StopAtFirst   bool
	Shrink, SkipShrinking                                bool
	Shard                                                report.Shard
	Seed                                                 uint64
	Progress                                             func(Progress)
	Log                                                  *slog.Logger
	// Incidents take the place of the sweep, if there are any.
	Incidents []incident.Incident
	// Secrets are masked in the saved files, and stay out of the digest of the plan. The field may be nil.
	Secrets *secret.Set
}

// faultKinds returns the kinds of fault that the sweep injects.
func (o Options) faultKinds() []faults.Kind {
	if o.Faults == nil {
		return plan.DefaultFaults()
	}
	return o.Faults
}

// explores reports whether the run executes random scenarios.
func (o Options) explores() bool { return o.ExploreTime > 0 || o.ExploreTrials > 0 }

// InputError says that the options, the target or the scenario are invalid.
type InputError struct{ What string }

func (e *InputError) Error() string { return e.What }

// InputErrorf returns an [InputError] with a formatted message.
func InputErrorf(format string, args ...any) error { return &InputError{fmt.Sprintf(format, args...)} }

// Servers is what a run needs to know about the servers that its jobs use.
type Servers struct {
	// These are the versions of the two servers, as the result shows them.
	Database                       databases.Kind
	DatabaseVersion, BrokerVersion string
	// Broker is the kind of the broker, which may differ from the manifest's.
	Broker brokers.Kind
	// AutoCommitInterval is how often the broker's clients acknowledge messages automatically. It is 0 if they
	// never do.
	AutoCommitInterval time.Duration
	// CannotSilence is true if this machine cannot make the connections to the servers silent.
	CannotSilence bool
	// Clock says whether the jobs' clocks skip. It is nil only in tests.
	Clock *trial.ClockChoice
	// TempDir is a folder that is deleted together with the servers.
	TempDir string
}

// Run is one complete test of one target. It holds the state that all phases of the test share.
type Run struct {
	// RouteSource is nil unless the requests were played before the run.
	RouteSource RouteSource

	Target    targets.Target
	Options   Options
	Servers   Servers
	Pool      *Pool
	Budget    Budget
	Recorder  *Recorder
	Baselines *Baselines
	Findings  *triage.Findings

	startedAt         time.Time
	judgeHistory      func([]properties.Event) properties.Judgement // [properties.Judge], except in tests
	progress          *progressMeter
	coverage          *coverage
	hazardCount       int // the number of hazards for which [scheduler.queueKillsIfHazard] has added cells
	planDigest        string
	explorationStats  *report.Explored
	runPlans          []plan.RunPlan // the plans of the recordings so far
	runsNotRecorded   []string
	failedBefore      []faults.Fault
	earlyResultByCell map[string]report.Cell
	incidents         *incidentPlayer
	wasInterrupted    bool
	notes             *closingNotes
	pendingControl    pendingControl
	operations        operationLearner
	routes            routeState
	realWaits         realWaits
	proofs            proofsUnderWay
	memories          memories
	places            *placeSearch // nil unless a person waits for the result
	skippedTime       atomic.Int64 // a time.Duration
	declinesByItself  atomic.Bool  // see [gate.Question.DeclinesByItself]
	// hasSeenLateDelivery is true once a trial has passed after its event or effect had to wait for a time in a row.
	hasSeenLateDelivery atomic.Bool
	// hasWaitedOutLease is true once a trial has passed after its publisher had polled past an event for a long time. A
	// slow poller is probed so late that a lease of half a minute ends first, and no event is ever late.
	hasWaitedOutLease atomic.Bool
	// hasRepairedLate is true once an output has seemed lost in a standing system, and its scenario has not failed.
	hasRepairedLate atomic.Bool
	// hasOverrunBudget is true once a trial has gone on beyond the time budget, because an event or effect was overdue.
	hasOverrunBudget atomic.Bool
}

// New returns a run that has executed nothing yet. The run's duration and time budget are measured from start.
func New(target targets.Target, o Options, servers Servers, pool *Pool, start time.Time) *Run {
	r := &Run{Target: target, Options: o, Servers: servers, Pool: pool, Baselines: newBaselines(target), Findings: triage.NewFindings(), startedAt: start, judgeHistory: properties.Judge, coverage: newCoverage()}
	if o.Quick {
		r.Findings.TriagedPerRole, r.Findings.IsQuick = 1, true // a pull request needs its verdict soon, and one scenario is enough to begin the fix
	}
	r.Recorder = newRecorder(r)
	r.incidents = &incidentPlayer{run: r}
	r.notes = &closingNotes{isExitExpected: target.Limits.ExitsOnError}
	r.progress = &progressMeter{options: &r.Options, findings: r.Findings, timeSpent: secondsByActivity{}}
	r.failedBefore = r.Worker(0).newTriager().FaultsOfSavedFailures()
	return r
}

// Execute runs all phases that the options ask for. If an error occurs, the result contains what was found before
// the error.
func (r *Run) Execute(ctx context.Context) (report.Result, error) {
	r.Budget = NewBudget(r.Options.Budget, r.startedAt)
	err := cmp.Or(r.executePhases(ctx), r.Pool.StopAddedJobs())
	r.runsNotRecorded = namesOf(r.Recorder.missingRuns())
	if r.wasInterrupted = err != nil; errors.Is(err, context.Canceled) {
		r.Findings.AddUnknownReason(report.ReasonInterrupted)
	} else if err != nil {
		r.Findings.AddUnknownReason("the run did not finish: " + err.Error())
	}
	return r.Result(), err
}

func (r *Run) executePhases(ctx context.Context) (err error) {
	if r.planDigest, err = planDigest(r.Target, r.Options); err != nil {
		return err
	}
	if err := r.trySuspectsAndLearnRest(ctx); err != nil || r.HasStoppedAtViolation() {
		return err
	}
	if err := r.recordBeforeFaults(ctx); err != nil || r.HasStoppedAtViolation() {
		return err
	}
	if needsOrder := len(r.Options.Incidents) > 0 || r.Options.explores() || claimsOneOwner(r.Target); needsOrder && !r.hasOrder() {
		return InputErrorf("incidents, random scenarios and the claim one-owner need many orders, and %s: write app.place", whyNoOrder)
	}
	if len(r.Options.Incidents) > 0 {
		return r.incidents.play(ctx)
	}
	allowsFaults := r.Recorder.allowsFaults()
	// A claim is tested at either depth, and early. For a mere warning, the contest takes its turn among the cells.
	if allowsFaults && claimsOneOwner(r.Target) {
		if err := r.runContest(ctx, 0); err != nil || r.HasStoppedAtViolation() {
			return err
		}
	}
	if allowsFaults && !r.Options.SkipSweep {
		if err := r.Sweep(ctx); err != nil || r.HasStoppedAtViolation() {
			return err
		}
		r.Recorder.reportUnsweptRuns()
	}
	r.reportBudget()
	if allowsFaults && r.Options.explores() {
		return r.explore(ctx)
	}
	return nil
}

// recordBeforeFaults records the runs that the first fault has to wait for. That is usually the first run and those
// of the suspect routes, and the sweep records the others among its cells.
func (r *Run) recordBeforeFaults(ctx context.Context) error {
	rec := r.Recorder
	if !r.Options.SkipSweep {
		if err := rec.RecordFirstRuns(ctx, 1); err != nil || r.HasStoppedAtViolation() {
			return err
		}
	}
	names := r.runsOfSuspects()
	switch {
	case r.Options.SkipSweep || !rec.AllPassed: // the other runs decide whether faults are worth injecting
		names = namesOf(r.FaultFreeRuns())
	case r.Baselines.eventsPerOrder.maxEvents > 1: // only a batch shows whether every one of an order's events is due
		names = append(names, plan.RunStepwise, plan.RunBatch)
	}
	if err := rec.RecordRuns(ctx, names...); err != nil || r.HasStoppedAtViolation() || !rec.allowsFaults() {
		return err
	}
	return rec.ensureBatchBaseline(ctx)
}

// HasStoppedAtViolation reports whether the run is over because of the option StopAtFirst. That is the case once the first
// confirmed violation has been replayed and shrunk.
func (r *Run) HasStoppedAtViolation() bool {
	_, refined := r.Findings.FirstConfirmedStatus()
	return r.Options.StopAtFirst && refined
}

// errIfStopped returns an error that ends the current phase, if the run has stopped at its first violation.
func (r *Run) errIfStopped() error {
	if r.HasStoppedAtViolation() {
		return parallel.ErrStop
	}
	return nil
}
