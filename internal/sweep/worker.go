package sweep

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// Worker executes trials on one job of the pool. It is the [triage.Executor] for those trials.
type Worker struct {
	run      *Run
	jobIndex int
	// shouldGiveUp reports whether a trial must be aborted. It is nil if the time budget does not apply to this
	// worker.
	shouldGiveUp func(overdue bool) bool
	// proofs is nil outside a sweep's cells.
	proofs *proofsUnderWay
}

// Worker returns the worker with the given index in the pool.
func (r *Run) Worker(index int) Worker { return Worker{run: r, jobIndex: index} }

// Execute executes a scenario and judges the trial. In a trial with faults, Execute does not return an error of
// the target. Instead, the history shows what happened, and the verdict is unknown.
func (w Worker) Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (triage.Trial, error) {
	return w.executeFor(ctx, s, gate.ForAnyVerdict, o)
}

// ExecuteCell executes a cell.
func (w Worker) ExecuteCell(ctx context.Context, c plan.Cell) (triage.Trial, error) {
	purpose := gate.ForCell
	if c.FollowsHazard {
		purpose = gate.ForNewBug
	}
	q := w.run.newQuestion(c.Scenario, purpose, trial.Options{})
	q.SkipsFirstUse = w.run.Options.Quick && c.MayBeOfDriver()
	switch {
	case !c.NeedsNewProcess:
	case c.Fault.Target().Is(faults.App):
		q.NewApp = true
	default:
		q.System = q.System.OnBoot()
	}
	t, err := w.answer(ctx, q)
	if t.FollowsHazard = c.FollowsHazard; w.proofs != nil {
		w.proofs.noteResult(w.jobIndex, t)
	}
	return t, err
}

// executeOnce executes a scenario once.
func (w Worker) executeOnce(ctx context.Context, s scenario.Scenario, o trial.Options) (trial.Outcome, error) {
	// Check the time budget before the trial starts. During a trial the budget is checked only periodically, so a
	// short trial would never be aborted.
	if o.ShouldGiveUp = w.shouldGiveUp; w.shouldGiveUp != nil && w.shouldGiveUp(o.TreatDeliveryAsOverdue) {
		return trial.Outcome{}, trial.ErrGivenUp
	}
	o.OnWait, o.OnWork = w.run.progress.reportWait, w.run.progress.reportWork
	if len(s.Operations()) > 0 && w.run.routeOf(s) == nil {
		return w.executeWithOperations(ctx, s, o)
	}
	return w.executeOnJob(ctx, s, o)
}

// executeOnJob executes a scenario, and keeps what counts for the run even if the trial is never judged.
func (w Worker) executeOnJob(ctx context.Context, s scenario.Scenario, o trial.Options) (trial.Outcome, error) {
	if why := w.run.whyRouteDoesNotFit(s); why != "" {
		return trial.Outcome{}, &trial.TargetError{Stage: target.StageOrder, What: "the scenario is not applicable: " + why}
	}
	o.Route, o.TrialsPerBoot = w.run.routeOf(s), w.run.Options.TrialsPerBoot
	out, err := w.run.Pool.jobOfWorker(w.jobIndex).Execute(ctx, s, w.run.Baselines.ForScenario(s), o)
	w.run.pendingControl.addTrial(out.History)
	w.run.progress.countStarts(report.StartsOf(out.History))
	return out, err
}

// judgeAttempt judges the history of an attempt. If the attempt ended with an error, judgeAttempt decides
// whether the target or the infrastructure caused the error.
func (w Worker) judgeAttempt(ctx context.Context, s scenario.Scenario, o trial.Options, out trial.Outcome, err error) (triage.Trial, error) {
	if errors.Is(err, trial.ErrGivenUp) {
		return triage.Trial{}, err
	}
	judgement, interruption := parallel.Compute(ctx, func() properties.Judgement { return w.run.judgeHistory(out.History) })
	if interruption != nil {
		return triage.Trial{}, interruption
	}
	t := triage.Trial{Outcome: out, Scenario: s, Judgement: judgement, IsShortened: o.IsRecheck || history.WasShortened(out.History)}
	skipped, _ := history.SkippedTime(out.History)
	if !out.NeedsRealClock {
		w.run.skippedTime.Add(int64(skipped))
	}
	w.run.Options.Log.Debug("trial", "job", w.jobIndex, "real", out.Took.Round(time.Millisecond), "skipped", skipped.Round(time.Second),
		"standing", out.IsFromStandingSystem, "starts", report.StartsOf(out.History).Total, "verdict", t.Judgement.Verdict, "route", s.Route, "last", t.Describe(string(s.Pace)))
	targetErr, isTargetErr := errors.AsType[*trial.TargetError](err)
	_, isPreparationErr := errors.AsType[*trial.PreparationError](err)
	switch {
	case err == nil:
	// An incident may have no fault, but the target is known to work by then.
	case ctx.Err() != nil || isTargetErr && len(s.AllFaults()) == 0 && !w.run.incidents.hasBegun():
		if isTargetErr {
			targetErr.Mend = symptom.FailureOfTrial(targetErr, w.run.Target.Manifest, out).Fix // the same advice that the doctor gives
		}
		return triage.Trial{}, err
	case isTargetErr && !isPreparationErr:
		t.TargetMisbehaved = true
		// The error has ended the trial before its ledgers were read, and the history shows only that.
		if j := &t.Judgement; j.Verdict == properties.UnknownResult && !slices.ContainsFunc(out.History, func(e properties.Event) bool { return e.Problem != "" }) {
			j.Why = slices.Insert(j.Why, 0, strings.TrimSpace(targetErr.Instance+" "+targetErr.What))
		}
	case isPreparationErr || t.Judgement.Verdict != properties.Fail: // a violation counts even if the cleanup after the trial failed
		why := fmt.Sprintf("the trial could not be carried out, in %d tries: %s", MaxTries, strings.ReplaceAll(err.Error(), "\n", "; "))
		t.InfraErr, t.Judgement = err, properties.Judgement{Verdict: properties.UnknownResult, Why: []string{why}}
	}
	return t, nil
}

// Triage adds a trial of the named run to the findings. This worker replays and shrinks any new violation.
func (w Worker) Triage(ctx context.Context, t triage.Trial, runName string) error {
	return w.newTriager().AddTrial(ctx, t, runName)
}

func (w Worker) newTriager() *triage.Triager {
	o, prefix := w.run.Options, w.run.Target.Ref
	if prefix == "" || strings.ContainsAny(prefix, `./\`) {
		prefix = w.run.Target.Name
	}
	// The violation is already proven, so the budget ends its replays even while an event is overdue.
	if shouldGiveUp := w.shouldGiveUp; shouldGiveUp != nil {
		w.shouldGiveUp = func(bool) bool { return shouldGiveUp(false) }
	}
	return &triage.Triager{Findings: w.run.Findings, Executor: w, FilePrefix: prefix, OutputDir: o.OutputDir, ReplayCount: o.Replays, StopAtFirst: o.StopAtFirst, Log: o.Log,
		SkipsShrinking: o.SkipShrinking, Secrets: o.Secrets,
		OnFinding: w.run.progress.reportFinding, OnBug: w.searchPlacesEarly, ReplayFlags: o.ReplayFlags}
}

// RunInParallel implements [triage.Executor].
func (w Worker) RunInParallel(ctx context.Context, n int, do func(context.Context, triage.Executor) error) error {
	indexes, release := w.run.Pool.borrowIdleWorkers(w.jobIndex, n)
	defer release()
	return parallel.Times(ctx, parallel.FixedPool(len(indexes)), n, func(ctx context.Context, i, _ int) error {
		return do(ctx, Worker{run: w.run, jobIndex: indexes[i], shouldGiveUp: w.shouldGiveUp})
	})
}

// SupportsScenario implements [triage.Executor].
func (w Worker) SupportsScenario(s scenario.Scenario) bool {
	isValid := s.Validate() == nil && CheckScenario(s, w.run.Target) == nil
	return isValid && w.run.whyRouteDoesNotFit(s) == "" && !w.run.lacksRetry(s)
}

// BudgetSpent implements [triage.Executor].
func (w Worker) BudgetSpent() bool { return w.run.Budget.isUsedUp() }

// JudgeBaseline implements [triage.Executor].
func (w Worker) JudgeBaseline(ctx context.Context, s scenario.Scenario) (properties.Judgement, error) {
	if j, known := w.run.Baselines.storedJudgement(s); known {
		return j, nil
	}
	t, err := w.Execute(ctx, s, trial.Options{IsRecheck: true})
	if err == nil {
		w.run.Baselines.AddFaultFreeTrial(t)
	}
	return t.Judgement, err
}

// ReplayCommand implements [triage.Executor]. It returns "" unless the scenario has the workload of a recorded run.
func (w Worker) ReplayCommand(s scenario.Scenario) string {
	placed, _ := s.Orders()
	target, orders := TargetName(w.run.Target), strconv.Itoa(len(placed))
	shape := TargetShape(w.run.Target, len(placed))
	runs := plan.Runs(shape)
	if route := w.run.routeOf(s); route != nil && (s.Route != w.run.Baselines.defaultRoute || len(s.Operations()) > 0) {
		runs = w.run.runsOf(route)
	}
	for _, run := range runs {
		if !hasWorkloadOf(run, s) {
			continue
		}
		words := []string{"replay", faults.FormatFaults(s.Faults), "--target", target, "--run", run.Name, "--orders", orders}
		if len(s.Faults) == 0 {
			words = []string{"run", target, "--orders", orders}
		}
		if kind := databases.UnlessDefault(w.run.Servers.Database); kind != "" && !slices.Contains(w.run.Options.ReplayFlags, "--database") {
			words = append(words, "--database", string(kind))
		}
		if s.CountOnlyEvents && len(s.Faults) > 0 {
			words = append(words, "--count-only-events")
		}
		return report.ShellCommand(append(words, w.run.Options.ReplayFlags...)...)
	}
	return ""
}

// hasWorkloadOf takes held relays for those that start late, which the command line can name.
func hasWorkloadOf(run plan.Run, s scenario.Scenario) bool {
	if len(s.Segments)+len(s.Pooler) > 0 || s.Sequences > 0 || s.Watch != "" {
		return false
	}
	isSamePace := s.Pace == run.Scenario.Pace || s.Pace.PilesUpOrders() && run.Scenario.Pace.PilesUpOrders()
	return isSamePace && s.Replicas == run.Scenario.Replicas && reflect.DeepEqual(s.Workload, run.Scenario.Workload)
}
