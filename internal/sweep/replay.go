package sweep

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/meaning"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Replayed is the result of executing one scenario several times.
type Replayed struct {
	// Clock says on which clock the trials ran.
	Clock *report.Clock
	// Runs is the number of executions. Failed, Passed and Unknown are the numbers of executions with each
	// verdict.
	Runs    int `json:"runs"`
	Failed  int `json:"failed"`
	Passed  int `json:"passed"`
	Unknown int `json:"unknown"`
	// Unclaimed is the number of executions that did not fail, but violated a property that the target does not
	// claim.
	Unclaimed int `json:"unclaimed,omitempty"`
	// NotApplicable says why the scenario cannot run with this target and these servers. It was then not executed, and
	// the verdict is unknown.
	NotApplicable string `json:"not_applicable,omitempty"`
	// Why lists the first few different reasons for unknown verdicts.
	Why []string `json:"why,omitempty"`
	// Judgement is the worst judgement, and History is the history of that trial.
	Judgement properties.Judgement `json:"judgement"`
	History   []properties.Event   `json:"-"`
	// WithoutFaults is true if Judgement comes from executing the scenario without its faults. That happens if the
	// fault-free execution fails, and those with faults have no verdict or violate no other property.
	WithoutFaults bool `json:"without_faults,omitempty"`
	// Logs is the folder with the process logs of the trial that has the worst judgement. Logs is empty if the
	// caller did not ask for logs, or if they could not be written.
	Logs string `json:"logs,omitempty"`
	// CatchUp says how fast the outbox published a backlog in that trial. It is nil if there was none, or if the trial did not pass.
	CatchUp *story.CatchUp `json:"catch_up,omitempty"`
	// Shrunk lists the files of the smaller scenarios that fail too, if the caller has asked for them.
	Shrunk []string `json:"shrunk,omitempty"`
	// BackgroundHits has a sentence for each fault whose number has led it to traffic that belongs to no order.
	BackgroundHits []string `json:"background_hits,omitempty"`
	// MissedDrops has a sentence for each message that a fault was to drop and did not, if every execution has passed without dropping it.
	MissedDrops []string `json:"missed_drops,omitempty"`
	// IsStepGone means that the scenario's route works, but no longer takes the step at which its first fault was to fire.
	IsStepGone bool `json:"step_is_gone,omitempty"`
	// Places has the places of the first violation of each failed property.
	Places map[string][]report.Place `json:"places,omitempty"`
	// Hops is the path of an event in the trial without faults. It is empty if the scenario's orders overlap.
	Hops []report.Hop `json:"hops,omitempty"`
	// FailedHops has the [report.Violation.Hop] of the first violation of each failed property.
	FailedHops map[string]string `json:"failed_hops,omitempty"`
	// WithMeanings is the scenario with points that name what they are meant to hit.
	WithMeanings scenario.Scenario `json:"-"`
	// FirstUnknown is the history of the first trial with an unknown verdict, or nil.
	FirstUnknown []properties.Event `json:"-"`

	unknownReasons triage.Reasons
}

// addExecution counts one more execution, and reports whether it is the worst so far.
func (r *Replayed) addExecution(j properties.Judgement, h []properties.Event) (isWorst bool) {
	r.Runs++
	switch j.Verdict {
	case properties.Fail:
		r.Failed++
	case properties.Pass:
		r.Passed++
	default:
		r.Unknown++
		if r.FirstUnknown == nil {
			r.FirstUnknown = h
		}
		r.unknownReasons.AddJudgement(j)
		r.Why = r.unknownReasons.Lines()
	}
	if j.Verdict != properties.Fail && len(triage.ViolatedProperties(j)) > 0 {
		r.Unclaimed++
	}
	isFirstWarning := j.Verdict == r.Judgement.Verdict && triage.HasWarning(j) && !triage.HasWarning(r.Judgement)
	if isWorst = r.History == nil || r.Judgement.Verdict.Worse(j.Verdict) != r.Judgement.Verdict || isFirstWarning; isWorst {
		r.Judgement, r.History = j, h
	}
	return isWorst
}

// keepCommonMissedDrops must precede [Replayed.addExecution]. A message that races with its fault is dropped in some executions only.
func (r *Replayed) keepCommonMissedDrops(s scenario.Scenario, t triage.Trial) {
	var missed []string
	if t.Judgement.Verdict == properties.Pass {
		missed = meaning.MissedDrops(s, t.History)
	}
	if r.Runs > 0 {
		missed = lists.Keep(r.MissedDrops, func(sentence string) bool { return slices.Contains(missed, sentence) })
	}
	r.MissedDrops = missed
}

// preferFailedBaseline makes the fault-free trial the reported result, if that trial failed and the faults have
// shown nothing more. A trial with an unknown verdict had no baseline to be compared with, and the story of one that fails in the
// same way would blame its faults.
func (r *Replayed) preferFailedBaseline(baseline triage.Trial) {
	needsFaults := slices.ContainsFunc(r.Judgement.Results, func(p properties.Result) bool {
		return p.Claimed && len(p.Violations) > 0 && !triage.Violates(baseline.Judgement, p.Property)
	})
	if r.Unknown+r.Failed > 0 && !needsFaults && baseline.Judgement.Verdict == properties.Fail {
		r.Judgement, r.History, r.Logs, r.WithoutFaults = baseline.Judgement, baseline.History, "", true
	}
}

// Replay executes a scenario once without its faults, as the baseline, and then the given number of
// times with them.
func (r *Run) Replay(ctx context.Context, s scenario.Scenario, times int) (out Replayed, err error) {
	if why := r.whyNotApplicable(s); why != "" {
		reasons := []string{"the scenario is not applicable: " + why}
		return Replayed{NotApplicable: why, Why: reasons, Judgement: properties.Judgement{Verdict: properties.UnknownResult, Why: reasons}}, nil
	}
	s = r.withCopyIfNothingIsOwed(s)
	var baseline triage.Trial
	var whyUntested []string
	var stepwise plan.Recording
	if len(s.AllFaults()) > 0 {
		if baseline, err = r.Worker(0).Execute(ctx, s.Calm(), trial.Options{}); err != nil {
			return out, fmt.Errorf("the scenario without its faults: %w", err)
		}
		r.Baselines.AddFaultFreeTrial(baseline)
		stepwise, out.IsStepGone = asStepwiseRun(baseline), lacksStepOfFault(s, baseline)
		out.Hops, _ = r.hopsOf(stepwise).Describe(nil)
		whyUntested = unknownTypeReasons(r.Target.Manifest, baseline.History)
		if baseline.Judgement.Verdict != properties.Fail && !slices.ContainsFunc(s.AllFaults(), meaning.MayHitBackground) {
			baseline = triage.Trial{} // it will not be reported, and the history of a large workload would double the memory
		}
		if err := r.Recorder.ensureBatchBaseline(ctx); err != nil {
			return out, err
		}
	}
	r.ReportProgress("replay", 0, times)
	var mu sync.Mutex
	var toShrink triage.Trial
	out.Judgement.Verdict = properties.Pass
	err = parallel.Times(ctx, r.Pool, times, func(ctx context.Context, worker, _ int) error {
		t, err := r.Worker(worker).executeFor(ctx, s, gate.ForReplay, trial.Options{})
		if err != nil {
			return err
		}
		if t.Judgement.Verdict == properties.Pass && len(whyUntested) > 0 {
			t.Judgement.Verdict, t.Judgement.Why = properties.UnknownResult, whyUntested
		}
		mu.Lock()
		defer mu.Unlock()
		if len(out.BackgroundHits) == 0 {
			out.WithMeanings, out.BackgroundHits = meaning.Restore(s, t.History, baseline.History)
		}
		out.keepCommonMissedDrops(s, t)
		out.IsStepGone = out.IsStepGone && t.Judgement.Verdict == properties.UnknownResult && len(history.NewView(t.History).FiredFaults) == 0
		if out.addExecution(t.Judgement, t.History) {
			if out.Logs = keepReplayLogs(t, r.Options); r.Options.Shrink {
				r.keepLogsIfViolated(&t)
				toShrink = t
			}
		}
		if t.Judgement.Verdict == properties.UnknownResult {
			r.Findings.CountUnknownTrial()
		}
		r.ReportProgress("replay", out.Runs, times)
		return nil
	})
	if err == nil && toShrink.Judgement.Verdict == properties.Fail {
		out.Shrunk, err = r.shrink(ctx, toShrink)
	}
	out.preferFailedBaseline(baseline)
	out.Clock = r.describeClock()
	if out.WithoutFaults {
		s = s.Calm()
	}
	if err == nil && out.Failed > 0 {
		r.addPlacesOfReplay(ctx, s, stepwise, &out)
	}
	if out.Judgement.Verdict == properties.Pass {
		out.CatchUp = story.CatchUpOf(out.History)
	}
	out.Judgement.Caveat = r.withNoteOnRoutes(cmp.Or(out.Judgement.Caveat, r.uncheckedEventsWarning()))
	return out, cmp.Or(err, r.Pool.StopAddedJobs())
}

// lacksStepOfFault takes the trial of a route without its faults.
func lacksStepOfFault(s scenario.Scenario, calm triage.Trial) bool {
	at := s.AllFaults()[0].At
	if s.Route == "" || at == nil || calm.Judgement.Verdict != properties.Pass {
		return false
	}
	return len(lists.Keep(history.NewView(calm.History).Exchanges(), func(x *history.Exchange) bool { return x.IsCountedBy(*at) })) < at.N
}

// shrink treats a failed trial as a whole sweep would, and returns the files of the scenarios that are smaller than its own.
func (r *Run) shrink(ctx context.Context, t triage.Trial) (paths []string, err error) {
	err = r.Worker(0).Triage(ctx, t, "replay")
	for _, p := range r.Findings.Result("").Properties {
		for _, v := range p.Violations {
			if v.Scenario != "" && v.Shrunk != nil && (v.Shrunk.To.Orders < v.Shrunk.From.Orders || v.Shrunk.To.Faults < v.Shrunk.From.Faults) {
				paths = append(paths, v.Scenario)
			}
		}
	}
	return paths, err
}

// keepReplayLogs copies the logs of a trial to Options.KeepLogsDir, and returns that folder or "". An
// error is only logged: a full disk must not hide a violation.
func keepReplayLogs(t triage.Trial, o Options) string {
	if o.KeepLogsDir == "" || t.LogsDir == "" {
		return ""
	}
	err := os.MkdirAll(filepath.Dir(o.KeepLogsDir), 0o755)
	if err == nil {
		err = atomicfile.CopyTexts(o.KeepLogsDir, t.LogsDir, o.Secrets.Mask)
	}
	if err != nil {
		o.Log.Warn("the logs of a replay are not kept", "error", err)
		return ""
	}
	return o.KeepLogsDir
}
