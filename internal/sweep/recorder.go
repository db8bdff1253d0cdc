package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// maxExtraRecordings is the maximum number of times that a fault-free run is repeated to check whether an exchange
// happens every time.
const maxExtraRecordings = 5

// Recorder executes the fault-free runs and stores their histories. The planner derives the cells from these
// histories.
type Recorder struct {
	run *Run

	mu sync.Mutex
	// Recordings holds the finished recordings, in the order of [Run.FaultFreeRuns].
	Recordings []plan.Recording
	// AllPassed is true if every recording so far has passed.
	AllPassed         bool
	longestAckTimeout time.Duration // the longest acknowledgement timeout of a consumer in any recording
	// failedRuns and undecidedRuns hold the names of the recorded runs with a violation and with an unknown verdict.
	failedRuns, undecidedRuns []string
	// hasWrongManifest is true if a recording has shown a mistake that every other run would show too.
	hasWrongManifest bool

	extraMu sync.Mutex // is held while a run is repeated, which takes long
	// extraRecordingsByRun is a map from a fault-free run's name to the recordings of its repetitions. A run is
	// repeated when the fault of one of its cells does not fire.
	extraRecordingsByRun map[string][]plan.Recording
}

func newRecorder(r *Run) *Recorder {
	return &Recorder{run: r, extraRecordingsByRun: map[string][]plan.Recording{}}
}

// FaultFreeRuns returns the workloads that the run records.
func (r *Run) FaultFreeRuns() []plan.Run { return r.withRouteRuns(r.runsOfOrders()) }

func (r *Run) runsOfOrders() []plan.Run {
	if len(r.Options.Incidents) > 0 { // the stepwise run shows all anchors
		return plan.Runs(TargetShape(r.Target, r.Options.Orders))[:1]
	}
	if r.Options.Quick {
		return plan.QuickRuns(TargetShape(r.Target, r.Options.Orders))
	}
	return plan.Runs(TargetShape(r.Target, r.Options.Orders))
}

func namesOf(runs []plan.Run) (names []string) {
	for _, run := range runs {
		names = append(names, run.Name)
	}
	return names
}

// missingRuns returns the fault-free runs that are not recorded yet.
func (rec *Recorder) missingRuns() []plan.Run {
	return slices.DeleteFunc(rec.run.FaultFreeRuns(), func(run plan.Run) bool {
		_, found := rec.recordingOfRun(run.Name)
		return found || rec.run.whyLeftOut(run.Name) != ""
	})
}

func (rec *Recorder) recordingOfRun(name string) (_ plan.Recording, found bool) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	if i := slices.IndexFunc(rec.Recordings, func(r plan.Recording) bool { return r.Run.Name == name }); i >= 0 {
		return rec.Recordings[i], true
	}
	return plan.Recording{}, false
}

// RecordAll executes the fault-free runs that are not recorded yet.
func (rec *Recorder) RecordAll(ctx context.Context) error {
	return rec.RecordRuns(ctx, namesOf(rec.run.FaultFreeRuns())...)
}

// RecordFirstRuns executes those of the first n fault-free runs that are not recorded yet.
func (rec *Recorder) RecordFirstRuns(ctx context.Context, n int) error {
	names := namesOf(rec.run.FaultFreeRuns())
	return rec.RecordRuns(ctx, names[:min(n, len(names))]...)
}

// RecordRuns executes those of the named fault-free runs that are not recorded yet. It ends early if a recording
// shows that the manifest is wrong.
func (rec *Recorder) RecordRuns(ctx context.Context, names ...string) error {
	r := rec.run
	missing := slices.DeleteFunc(rec.missingRuns(), func(run plan.Run) bool { return !slices.Contains(names, run.Name) })
	if len(missing) == 0 || rec.hasWrongManifest {
		return nil
	}
	done := len(names) - len(missing)
	r.ReportProgress("recording", done, len(names))
	return parallel.Times(ctx, r.Pool, len(missing), func(ctx context.Context, worker, i int) error {
		if err := rec.record(ctx, worker, missing[i], func() bool { return false }); err != nil {
			return err
		}
		_, isRecorded := rec.recordingOfRun(missing[i].Name)
		rec.mu.Lock()
		defer rec.mu.Unlock()
		if isRecorded {
			done++
			r.ReportProgress("recording", done, len(names))
		}
		if rec.hasWrongManifest {
			return parallel.ErrStop
		}
		return r.errIfStopped()
	})
}

// record executes one fault-free run and keeps its history. The run stays unrecorded if the time budget ends it.
// It also does if it has no verdict and retryLater returns true.
func (rec *Recorder) record(ctx context.Context, worker int, run plan.Run, retryLater func() bool) error {
	r := rec.run
	w := r.recordingWorker(worker)
	if w.shouldGiveUp != nil && r.Budget.isUsedUp() {
		return nil
	}
	t, err := w.executeFor(ctx, run.Scenario, gate.ForRecording, trial.Options{ReadsControls: run.Name == plan.RunStepwise || run.Name == plan.RunBatch})
	if mayComeFromOverload(t, err) && !r.Budget.isUsedUp() && retryLater() {
		r.Options.Log.Debug("a fault-free run is retried alone", "run", run.Name, "why", t.UnknownReasons(), "error", err)
		return nil
	}
	if why := r.whyRunIsLeftOut(run, t, err); why != "" {
		rec.leaveOut(run, why)
		return nil
	}
	if err != nil {
		return errUnlessGivenUp(fmt.Errorf("the fault-free %s run: %w", run.Name, err))
	}
	r.Baselines.AddFaultFreeTrial(t)
	verdict := t.Judgement.Verdict
	if partitioned, err := rec.relaysSeemPartitioned(ctx, w, t); err != nil {
		return errUnlessGivenUp(fmt.Errorf("the fault-free %s run with all relays: %w", run.Name, err))
	} else if partitioned {
		verdict = properties.UnknownResult
		r.Findings.AddUnknownReason(fmt.Sprintf("one relay alone leaves events unpublished, and all %d together publish them: if each has its own part of the events, write limits: {partitioned: true}, and all will run in every trial; if one should do the work of all, events are lost", r.Target.Relays(0)))
	} else if err := w.triageRecording(ctx, t, run); err != nil {
		return err
	}
	names := namesOf(r.FaultFreeRuns())
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.Recordings = append(rec.Recordings, plan.Recording{Run: run, History: t.History})
	slices.SortStableFunc(rec.Recordings, func(a, b plan.Recording) int {
		return slices.Index(names, a.Run.Name) - slices.Index(names, b.Run.Name)
	})
	rec.addVerdict(run.Name, verdict)
	rec.longestAckTimeout = max(rec.longestAckTimeout, t.Observations.AckWait)
	rec.reportFailedDoctorStep(t)
	return nil
}

// addVerdict stores the verdict of a recorded run. The caller holds the lock.
func (rec *Recorder) addVerdict(runName string, verdict properties.Verdict) {
	if verdict == properties.Fail {
		rec.failedRuns = append(rec.failedRuns, runName)
	} else if verdict == properties.UnknownResult {
		rec.undecidedRuns = append(rec.undecidedRuns, runName)
	}
	rec.AllPassed = len(rec.failedRuns)+len(rec.undecidedRuns) == 0
}

// passedRecordings returns the recordings into which faults are injected. In any other run, a violation would not
// show that the fault caused it.
func (rec *Recorder) passedRecordings() []plan.Recording {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(rec.Recordings), func(r plan.Recording) bool {
		return slices.Contains(rec.failedRuns, r.Run.Name) || slices.Contains(rec.undecidedRuns, r.Run.Name)
	})
}

// originOf returns the recorded run from which a trial was planned, or the trial itself if there is no such run.
func (rec *Recorder) originOf(t plan.Recording) plan.Recording {
	name, _, _ := strings.Cut(t.Run.Name, ", after ") // a second fault's run is named after the first fault too
	if origin, found := rec.recordingOfRun(name); found {
		return origin
	}
	return t
}

// allowsFaults reports whether it is worth injecting faults into the recordings that passed. A violation in another
// recording does not prevent that. An unknown verdict does, because it usually means that the manifest is wrong. The
// exception is an unknown verdict beside a violation, which the same bug may have caused.
func (rec *Recorder) allowsFaults() bool {
	return !rec.hasWrongManifest && len(rec.passedRecordings()) > 0 && (len(rec.undecidedRuns) == 0 || len(rec.failedRuns) > 0)
}

// reportUnsweptRuns tells the user which recorded runs would have had cells and get none. The run then cannot pass,
// even if its violations are known failures.
func (rec *Recorder) reportUnsweptRuns() {
	for _, name := range slices.Sorted(slices.Values(slices.Concat(rec.failedRuns, rec.undecidedRuns))) {
		if plan.CellsOfRun(name) != "" {
			text := fmt.Sprintf("The %s does not pass without a fault, so no fault was injected into it.", plan.DescribeRun(name))
			rec.run.notes.add(properties.Note{Text: text})
			rec.run.Findings.AddDoubt(text)
		}
	}
}

// relaysSeemPartitioned reports whether a fault-free run lost events only because each relay publishes its own
// partition of the events. The result is true if a run with only some of the relays loses events, and a run with
// all relays passes. Both outcomes must occur twice, to rule out chance.
func (rec *Recorder) relaysSeemPartitioned(ctx context.Context, w Worker, t triage.Trial) (bool, error) {
	fewer, all := t.Scenario, t.Scenario
	all.Replicas = 0
	if target := rec.run.Target; target.Relays(fewer.Replicas) >= target.Relays(0) || !triage.MissesEvent(t.Judgement) {
		return false, nil
	}
	for _, s := range []scenario.Scenario{all, fewer, all} {
		next, err := w.Execute(ctx, s, trial.Options{TreatDeliveryAsOverdue: true})
		asExpected := triage.MissesEvent(next.Judgement)
		if s.Replicas == 0 {
			asExpected = next.Judgement.Verdict == properties.Pass
		}
		if err != nil || !asExpected {
			return false, err
		}
	}
	return true, nil
}

// reportFailedDoctorStep adds the doctor's diagnosis to the findings if a fault-free run has an unknown verdict. It stops
// the recording if the diagnosis is certain or no order could be placed, because the other runs would have the
// same problem. If the cause may be a bug in the outbox, the other runs continue so that they can confirm the bug.
// The caller holds the lock.
func (rec *Recorder) reportFailedDoctorStep(t triage.Trial) {
	target, command := rec.run.Target, ""
	step := findFailedDoctorStep(target, t)
	if step == nil || step.Outbox {
		return
	}
	if target.Ref != "" {
		command = report.ShellCommand("doctor", target.Ref)
	}
	rec.run.Findings.SetWrongStep(report.WrongStep{Step: step.Name, What: step.What, Mend: step.Mend, Evidence: step.Evidence}, command)
	rec.hasWrongManifest = rec.hasWrongManifest || step.Certain || step.Name == diagnosis.Order
}

// findFailedDoctorStep returns the step of the doctor's check that explains the unknown verdict of a fault-free run,
// or nil.
func findFailedDoctorStep(target targets.Target, t triage.Trial) *diagnosis.Step {
	if t.Judgement.Verdict != properties.UnknownResult || t.InfraErr != nil || !placesPlainOrders(t.Scenario) {
		return nil
	}
	step, found := diagnosis.FirstWrongStep(diagnosis.Steps(t.History, symptom.FactsOfFinishedTrial(target.Manifest, t.Observations, t.LogsDir)))
	if !found {
		return nil
	}
	step.Certain = step.Certain || t.IsVerdictImpossible
	step.Evidence = append(step.Evidence, t.Observations.Refused...)
	return &step
}

// ensureBatchBaseline executes a batch run of at least two orders, if no such run was recorded. The run is needed
// only if the target produces several events per order.
func (rec *Recorder) ensureBatchBaseline(ctx context.Context) error {
	r := rec.run
	if r.routes.lead != nil { // a route lists its events
		return nil
	}
	for _, run := range plan.Runs(TargetShape(r.Target, max(2, r.Options.Orders))) {
		if events := r.Baselines.eventsPerOrder; run.Name == plan.RunBatch && events.maxEvents >= 2 && !events.hadSeveralPendingOrders {
			t, err := r.recordingWorker(0).Execute(ctx, run.Scenario, trial.Options{})
			if err != nil {
				return errUnlessGivenUp(fmt.Errorf("the fault-free batch run: %w", err))
			}
			r.Baselines.AddFaultFreeTrial(t)
		}
	}
	return nil
}

// CellDependsOnTiming reports whether the exchange of a cell is missing in some fault-free runs. That
// happens, for example, when two relays share work that one relay did alone in the recording.
func (rec *Recorder) CellDependsOnTiming(ctx context.Context, w Worker, c plan.Cell) (bool, error) {
	first, found := rec.recordingOfRun(c.RunName)
	if !found {
		return false, nil
	}
	run := first.Run
	rec.extraMu.Lock()
	defer rec.extraMu.Unlock()
	for i := range maxExtraRecordings {
		if i == len(rec.extraRecordingsByRun[run.Name]) {
			t, err := w.Execute(ctx, run.Scenario, trial.Options{})
			if err != nil {
				return false, fmt.Errorf("the fault-free %s run again: %w", run.Name, err)
			}
			if t.Judgement.Verdict != properties.Pass {
				// This trial has a different outcome than the recording, so it is reported separately.
				return false, w.Triage(ctx, t, run.Name)
			}
			if triage.HasWarning(t.Judgement) {
				if err := w.Triage(ctx, t, run.Name); err != nil {
					return false, err
				}
			}
			rec.extraRecordingsByRun[run.Name] = append(rec.extraRecordingsByRun[run.Name], plan.Recording{Run: run, History: t.History})
		}
		if !rec.extraRecordingsByRun[run.Name][i].HasPointsOf(c.Fault) {
			return true, nil
		}
	}
	return false, nil
}

// mayComeFromOverload reports whether a fault-free run may have ended as it did only because other trials kept the
// machine busy: the target missed one of its timeouts, or the verdict is unknown. The sweep then records the run once
// more while nothing else runs. The first recording has passed alone, so the target is known to work.
func mayComeFromOverload(t triage.Trial, err error) bool {
	_, isTargetErr := errors.AsType[*trial.TargetError](err)
	return isTargetErr || err == nil && t.Judgement.Verdict == properties.UnknownResult
}
