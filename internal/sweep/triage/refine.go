package triage

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/shrink"
	"github.com/outboxtest/outboxtest/internal/trial"
)

const (
	// replaysWithSamePins is how many times in a row a smaller scenario must fail, if it keeps all holds and
	// dropped messages of the original.
	replaysWithSamePins = 3
	// replaysForReliability is how many times in a row a scenario must fail to count as reliable. Consider a race
	// that happens in two of three trials. The chance that it happens three times in a row is about 30%. The
	// chance that it happens ten times in a row is below 2%.
	replaysForReliability = 10
	// reliabilityCheckTimeout is the total time limit for all extra replays that check whether a scenario fails
	// reliably. One replay can take half a minute if the scenario loses an event during an outage.
	reliabilityCheckTimeout = 30 * time.Second
	// maxHoldProposals limits how many scenarios with holds are tried for one violation. The limit applies only if
	// another violation of the same property is already reproduced in every replay.
	maxHoldProposals = 6
	// holdSearchTimeout is the time limit of the search for holds that make a race repeatable. A trial that is
	// still running when the time is over is allowed to finish.
	holdSearchTimeout = 30 * time.Second
)

// improveScenario looks for a scenario that shows a violation better than the original scenario does. It first
// looks for a scenario that fails every time, and then for the smallest such scenario. The better scenario
// replaces the saved one. Most warnings keep their scenario, because one trial on a silent connection takes minutes.
func (tr *Triager) improveScenario(ctx context.Context, x *finding, t Trial) (err error) {
	if tr.SkipsShrinking {
		return nil
	}
	f := tr.Findings
	if f.isWarning(x.property) && !isLargeOperationRun(t) || t.Variant != "" {
		return nil
	}
	reliable := f.isAlwaysReproduced(x)
	if tr.Findings.IsQuick {
		defer func(begin time.Time) { f.withLock(func() { f.share.spent += time.Since(begin) }) }(time.Now())
	}
	if why := tr.whyStopImproving(x); why != "" {
		if !reliable || tr.newShrinker(x.property, t) != nil || tr.skipsShrinkingFaultFreeRun(t) {
			f.withLock(func() { x.reportEntry.Unshrunk = why })
		}
		return nil
	}
	if reliable {
		if err := tr.checkReliability(ctx, x, t.Scenario); err != nil {
			return err
		}
		reliable = f.isAlwaysReproduced(x)
	}
	originalSize := scenarioSize(t.Scenario)
	// A fault that fires at a fixed time hits a different exchange in each trial. Shrinking tries to move such a
	// fault to a fixed exchange, even if the search for holds has failed.
	byClock := slices.ContainsFunc(t.Scenario.AllFaults(), shrink.FiresAtFixedTime)
	if !reliable {
		if t, reliable, err = tr.findHoldsToReproduceRace(ctx, x, t); err != nil {
			return err
		}
	}
	if !reliable && !byClock {
		return nil
	}
	return tr.shrinkFinding(ctx, x, t, originalSize)
}

// isLargeOperationRun reports whether the trial is a fault-free run with operations on several orders, of which one is enough.
func isLargeOperationRun(t Trial) bool {
	size := scenarioSize(t.Scenario)
	return len(t.Scenario.Operations()) > 0 && size.Faults == 0 && size.Orders > 1
}

// checkReliability replays a scenario that has always failed so far, until the scenario passes or has failed
// [replaysForReliability] times. A fault controls the timing of only one connection, so the violation may be a
// race that happened by chance. The check is skipped if the user has chosen the number of replays, or if the run
// is quick or stops at its first violation.
func (tr *Triager) checkReliability(ctx context.Context, x *finding, s scenario.Scenario) error {
	isUserWaiting := tr.StopAtFirst || tr.Findings.IsQuick
	if tr.ReplayCount > 0 || isUserWaiting || tr.Findings.isWarning(x.property) {
		return nil
	}
	runs := 0
	tr.Findings.withLock(func() { runs = x.reportEntry.Reproduced.Runs })
	deadline := time.Now().Add(reliabilityCheckTimeout)
	for ; runs < replaysForReliability && tr.Findings.isAlwaysReproduced(x) && time.Now().Before(deadline) && tr.whyStopImproving(x) == ""; runs++ {
		if err := tr.replayAndCountFailures(ctx, x, s, 1); err != nil {
			return err
		}
	}
	return nil
}

// whyStopImproving returns the reason to stop looking for a better scenario, or "". One reason is that the time
// budget is used up. With StopAtFirst, the search also stops if another finding was confirmed first. With
// StopAtFirst, it stops for a race as well, because making a race repeatable takes minutes.
// A quick run searches only within its share of the time.
func (tr *Triager) whyStopImproving(x *finding) string {
	var first *finding
	tr.Findings.withLock(func() { first = tr.Findings.firstConfirmedFinding })
	isWorthTheWait := first == x && !tr.Findings.IsQuick && tr.Findings.isAlwaysReproduced(x)
	switch {
	case tr.Executor.BudgetSpent():
		return report.ReasonBudget
	case tr.StopAtFirst && first != nil && !isWorthTheWait:
		return report.ReasonStopped
	case tr.Findings.IsQuick && !tr.Findings.hasTimeFor(x, trialsToShrink):
		return report.ReasonQuick
	}
	return ""
}

// skipsShrinkingFaultFreeRun reports whether a violation in a fault-free run stays unshrunk only because of the
// option StopAtFirst.
func (tr *Triager) skipsShrinkingFaultFreeRun(t Trial) bool {
	size := scenarioSize(t.Scenario)
	return tr.StopAtFirst && !t.IsRandom && len(t.Scenario.Segments) == 0 && size.Faults == 0 && size.Orders > fewOrders
}

// findHoldsToReproduceRace looks for hold faults that make a race happen every time. It saves the first scenario that fails in
// every replay, and returns that scenario's trial. If no scenario fails in every replay, it returns the original
// trial.
func (tr *Triager) findHoldsToReproduceRace(ctx context.Context, x *finding, t Trial) (saved Trial, found bool, err error) {
	search := &report.Holds{}
	deadline := tr.deadlineWithinShare(time.Now().Add(holdSearchTimeout))
	if tr.Findings.IsQuick && !tr.Findings.hasTimeFor(x, replaysForReliability) {
		tr.Findings.withLock(func() { x.reportEntry.Unshrunk = report.ReasonQuick })
		return t, false, nil
	}
	proposals, err := parallel.Compute(ctx, func() []scenario.Scenario { return shrink.ProposeHolds(t.History, t.Scenario) })
	if err != nil {
		return t, false, err
	}
	if tr.Findings.hasReliableFinding(x.property) {
		proposals = proposals[:min(len(proposals), maxHoldProposals)]
	}
	for _, s := range proposals {
		if search.Found || time.Now().After(deadline) || tr.whyStopImproving(x) != "" {
			break
		}
		search.Tried++
		last, allFailed, err := tr.replayUntilPass(ctx, s, x.property, replaysForReliability)
		if allFailed {
			last.IsRandom = t.IsRandom
			t, search.Found, err = last, true, tr.replaceTrial(ctx, x, last, replaysForReliability)
		}
		if err != nil {
			return t, false, err
		}
	}
	if search.Tried > 0 {
		tr.Findings.withLock(func() { x.reportEntry.Holds = search })
	}
	return t, search.Found, nil
}

// shrinkFinding looks for a smaller scenario, and saves it if it fails every time.
func (tr *Triager) shrinkFinding(ctx context.Context, x *finding, t Trial, originalSize report.Size) error {
	sh := tr.newShrinker(x.property, t)
	if sh == nil {
		if tr.skipsShrinkingFaultFreeRun(t) {
			tr.Findings.withLock(func() { x.reportEntry.Unshrunk = report.ReasonStopped })
		}
		return nil
	}
	sh.deadline = tr.deadlineWithinShare(sh.deadline)
	smallest, complete, err := sh.findSmallest(ctx, t, x.reportEntry.Order)
	if err != nil {
		return err
	}
	changed := !reflect.DeepEqual(smallest, t.Scenario)
	if changed {
		// The trials in which this scenario failed during shrinking count as replays.
		extra := max(1, x.reportEntry.Reproduced.Runs-sh.failuresNeeded(smallest))
		last, allFailed, err := tr.replayUntilPass(ctx, smallest, x.property, extra)
		if allFailed {
			err = tr.replaceTrial(ctx, x, last, sh.failuresNeeded(smallest)+extra)
		} else {
			smallest, complete, changed = t.Scenario, false, false
		}
		if err != nil {
			return err
		}
	}
	if changed || !complete {
		tr.Findings.withLock(func() {
			x.reportEntry.Shrunk = &report.Shrunk{Calls: sh.attemptCount, Complete: complete, From: originalSize, To: scenarioSize(smallest)}
		})
	}
	if !changed {
		return nil
	}
	return tr.mergeDuplicate(x, smallest)
}

// mergeDuplicate removes a finding and its files if it has shrunk to the same scenario as an earlier finding.
func (tr *Triager) mergeDuplicate(x *finding, smallest scenario.Scenario) error {
	if !tr.Findings.mergeIfDuplicate(x, smallest) {
		return nil
	}
	return removeFilesOfDuplicate(x)
}

func removeFilesOfDuplicate(x *finding) error {
	if x.basePath == "" {
		return nil
	}
	if err := removeFiles(x.basePath); err != nil {
		return fmt.Errorf("remove the files of a duplicate failure: %w", err)
	}
	return nil
}

// replayUntilPass executes a scenario up to the given number of times, and stops at the first trial that does not
// violate the property. The last replay does not use shortened waits, so that its trial can be saved as evidence.
func (tr *Triager) replayUntilPass(ctx context.Context, s scenario.Scenario, property string, times int) (last Trial, allFailed bool, err error) {
	for i := range times {
		if last, err = tr.Executor.Execute(ctx, s, trial.Options{IsRecheck: i < times-1}); err != nil || !Violates(last.Judgement, property) {
			return last, false, err
		}
	}
	return last, true, nil
}

// replaceTrial saves another trial for a finding. The argument replays is the number of times that the trial's
// scenario was replayed. All those replays must have failed.
func (tr *Triager) replaceTrial(ctx context.Context, x *finding, t Trial, replays int) error {
	violation, ok := ViolationOf(t.Judgement, x.property, x.reportEntry.Order)
	if !ok {
		return fmt.Errorf("replace the failure %s: its trial does not violate %s", x.basePath, x.property)
	}
	explained, err := tr.explain(ctx, t, x.property, violation)
	if err != nil {
		return err
	}
	if err := tr.rewriteFinding(x, t, explained); err != nil {
		return err
	}
	tr.Findings.withLock(func() {
		x.reportEntry.Reproduced = report.Reproduced{Failed: replays, Runs: replays}
		tr.Findings.setFirstConfirmed(x)
	})
	return nil
}
