package triage

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// The user of a quick run waits for the verdict. So the run replays one violation for each cause, once, and all further
// trials for its findings share a small part of its time. That decides how good a saved scenario is, and never a verdict.

const (
	// The share is the run's time so far divided by shareDivisor, and at least minShare.
	shareDivisor = 10
	minShare     = 10 * time.Second
	// trialsToShrink is the least that a smaller scenario takes: its fault-free trial, an attempt, and a trial for the evidence.
	trialsToShrink = 3
)

// timeShare is the time that a quick run has for further replays and for shrinking.
type timeShare struct {
	runBeganAt time.Time
	spent      time.Duration
}

func (s timeShare) left() time.Duration {
	return max(minShare, time.Since(s.runBeganAt)/shareDivisor) - s.spent
}

// hasTimeFor reports whether so many replays of the finding fit into the share.
func (f *Findings) hasTimeFor(x *finding, trials int) (fits bool) {
	f.withLock(func() { fits = time.Duration(trials)*x.replayTime < f.share.left() })
	return fits
}

// deadlineWithinShare returns the deadline, or the end of a quick run's share if that comes first.
func (tr *Triager) deadlineWithinShare(deadline time.Time) time.Time {
	tr.Findings.withLock(func() {
		if end := time.Now().Add(tr.Findings.share.left()); tr.Findings.IsQuick && end.Before(deadline) {
			deadline = end
		}
	})
	return deadline
}

// replayForQuickRun replays a finding once, and again while it is not reproduced and there is time. It returns the trial
// that is saved afterwards.
func (tr *Triager) replayForQuickRun(ctx context.Context, x *finding, t Trial) (Trial, error) {
	f := tr.Findings
	if t.IsProvenByItsLines || slices.Contains(t.Replays.Properties, x.judgedProperty) {
		f.withLock(func() {
			x.reportEntry.Reproduced, x.replayTime = report.Reproduced{Failed: 1, Runs: 1}, t.Replays.Took
			x.reportEntry.SharesProof = t.IsProvenByItsLines
		})
		return t, nil
	}
	if small, failed, err := tr.replayOneOrder(ctx, x, t); failed || err != nil {
		return small, err
	}
	for n := range tr.replayCountFor(x.property, t) {
		isReproduced := false
		f.withLock(func() { isReproduced = x.reportEntry.Reproduced.Failed > 0 })
		// With StopAtFirst, a replay that fails saves the rest of the run.
		if isReproduced || ctx.Err() != nil || n > 0 && !tr.StopAtFirst && !f.hasTimeFor(x, 1) {
			break
		}
		if err := tr.replayAndCountFailures(ctx, x, t.Scenario, 1); err != nil {
			return t, err
		}
		if n > 0 {
			f.withLock(func() { f.share.spent += x.replayTime })
		}
	}
	return t, nil
}

// replayOneOrder replays only the steps on the violation's order, if the trial is a large run of operations. That is
// quicker than a replay of the whole run, and if it fails, it is the scenario to save.
func (tr *Triager) replayOneOrder(ctx context.Context, x *finding, t Trial) (saved Trial, failed bool, err error) {
	if !isLargeOperationRun(t) || t.Variant != "" {
		return t, false, nil
	}
	candidates := scenariosOfOneOrder(t.Scenario, x.reportEntry.Order)
	if len(candidates) == 0 || !tr.Executor.SupportsScenario(candidates[0]) {
		return t, false, nil
	}
	small, failed, err := tr.replayUntilPass(ctx, candidates[0], x.property, 1)
	if _, isTargetErr := errors.AsType[*trial.TargetError](err); isTargetErr {
		err = ctx.Err()
	}
	if err != nil || !failed {
		return t, false, err
	}
	if err := tr.replaceTrial(ctx, x, small, 1); err != nil {
		// The finding is already saved, so the run can go on without a smaller scenario.
		tr.Log.Warn("a smaller scenario is not saved", "scenario", x.reportEntry.Scenario, "error", err)
		return t, false, ctx.Err()
	}
	tr.Findings.withLock(func() {
		x.reportEntry.Shrunk = &report.Shrunk{Calls: 1, From: scenarioSize(t.Scenario), To: scenarioSize(small.Scenario)}
	})
	return small, true, nil
}
