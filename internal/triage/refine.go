package triage

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/shrink"
	"github.com/outboxtest/outboxtest/internal/trial"
)

const (
	// pinnedReplays is how often in a row a smaller scenario must fail if it keeps all holds and drops.
	pinnedReplays = 3
	// proofReplays is how often in a row a scenario must fail to count as reliable. A race that happens
	// two times in three fails three replays in a row in one case of three, and ten in one case of sixty.
	proofReplays = 10
	// proofTimeout limits the time for those replays, after the first few. A loss in an outage takes
	// half a minute for each replay.
	proofTimeout = 30 * time.Second
	// maxHoldProposals is how many scenarios with holds are tried for a violation if another
	// violation of the same property is already reliable.
	maxHoldProposals = 6
	// holdSearchTimeout limits the search for holds. No proposal is started after it.
	holdSearchTimeout = 30 * time.Second
)

// refine looks for a scenario that shows a violation better than the original one: first for one
// that fails every time, then for the smallest. A better scenario replaces the saved one.
func (tr *Triager) refine(ctx context.Context, x *finding, t Trial) (err error) {
	f := tr.Findings
	reliable := f.isReliable(x)
	if why := tr.whyNotRefine(x); why != "" {
		if !reliable || tr.newShrinker(x.property, t) != nil || tr.keepsRecordedRun(t) {
			f.withLock(func() { x.violation.Unshrunk = why })
		}
		return nil
	}
	if reliable {
		if err := tr.proveReliable(ctx, x, t.Scenario); err != nil {
			return err
		}
		reliable = f.isReliable(x)
	}
	originalSize := sizeOf(t.Scenario)
	// A fault that fires by the clock hits another exchange each time. If no proposal replaces the
	// time with a point that reproduces the violation, shrinking looks for such a point.
	byClock := slices.ContainsFunc(t.Scenario.AllFaults(), func(f faults.Fault) bool { return f.At == nil })
	if !reliable {
		if t, reliable, err = tr.findHolds(ctx, x, t); err != nil {
			return err
		}
	}
	if !reliable && !byClock {
		return nil
	}
	return tr.shrinkFinding(ctx, x, t, originalSize)
}

// proveReliable replays a scenario that has always failed, until it passes or has failed
// [proofReplays] times. A fault fixes a moment on only one connection, so the violation may be a
// race that happened by luck. The proof is skipped if the user has chosen the number of replays,
// or if the run stops at its first violation.
func (tr *Triager) proveReliable(ctx context.Context, x *finding, s scenario.Scenario) error {
	if tr.Replays > 0 || tr.StopAtFirst {
		return nil
	}
	runs := 0
	tr.Findings.withLock(func() { runs = x.violation.Reproduced.Runs })
	deadline := time.Now().Add(proofTimeout)
	for ; runs < proofReplays && tr.Findings.isReliable(x) && time.Now().Before(deadline) && tr.whyNotRefine(x) == ""; runs++ {
		if err := tr.countReplays(ctx, x, s, 1); err != nil {
			return err
		}
	}
	return nil
}

// whyNotRefine returns the reason to stop working on a finding, or "". The work stops when the
// budget is spent, when the run ends at another finding, or when it ends at this finding and the
// finding is a race: the search for its holds takes minutes.
func (tr *Triager) whyNotRefine(x *finding) string {
	var first *finding
	tr.Findings.withLock(func() { first = tr.Findings.firstConfirmed })
	switch {
	case tr.Executor.BudgetSpent():
		return report.ReasonBudget
	case tr.StopAtFirst && first != nil && (first != x || !tr.Findings.isReliable(x)):
		return report.ReasonStopped
	}
	return ""
}

// keepsRecordedRun reports whether a fault-free violation keeps the whole workload of its recorded
// run only because the run stops at its first violation.
func (tr *Triager) keepsRecordedRun(t Trial) bool {
	size := sizeOf(t.Scenario)
	return tr.StopAtFirst && !t.Random && len(t.Scenario.Segments) == 0 && size.Faults == 0 && size.Orders > fewOrders
}

// findHolds looks for holds that force the order of exchanges which the violation needs. It saves
// the first scenario that fails every time, and returns the trial that is saved in the end.
func (tr *Triager) findHolds(ctx context.Context, x *finding, t Trial) (saved Trial, found bool, err error) {
	search := &report.Holds{}
	deadline := time.Now().Add(holdSearchTimeout)
	proposals := shrink.ProposeHolds(t.History, t.Scenario)
	if tr.Findings.hasReliable(x.property) {
		proposals = proposals[:min(len(proposals), maxHoldProposals)]
	}
	for _, s := range proposals {
		if search.Found || time.Now().After(deadline) || tr.whyNotRefine(x) != "" {
			break
		}
		search.Tried++
		last, allFailed, err := tr.replayUntilPass(ctx, s, x.property, proofReplays)
		if allFailed {
			last.Random = t.Random
			t, search.Found, err = last, true, tr.replaceTrial(x, last, proofReplays)
		}
		if err != nil {
			return t, false, err
		}
	}
	if search.Tried > 0 {
		tr.Findings.withLock(func() { x.violation.Holds = search })
	}
	return t, search.Found, nil
}

// shrinkFinding looks for a smaller scenario, and saves it if it fails every time.
func (tr *Triager) shrinkFinding(ctx context.Context, x *finding, t Trial, originalSize report.Size) error {
	sh := tr.newShrinker(x.property, t)
	if sh == nil {
		if tr.keepsRecordedRun(t) {
			tr.Findings.withLock(func() { x.violation.Unshrunk = report.ReasonStopped })
		}
		return nil
	}
	smallest, complete, err := sh.findSmallest(ctx, t, x.violation.Order)
	if err != nil {
		return err
	}
	changed := !reflect.DeepEqual(smallest, t.Scenario)
	if changed {
		// The failures during shrinking count as replays.
		extra := max(1, x.violation.Reproduced.Runs-sh.failuresNeeded(smallest))
		last, allFailed, err := tr.replayUntilPass(ctx, smallest, x.property, extra)
		if allFailed {
			err = tr.replaceTrial(x, last, sh.failuresNeeded(smallest)+extra)
		} else {
			smallest, complete, changed = t.Scenario, false, false
		}
		if err != nil {
			return err
		}
	}
	if changed || !complete {
		tr.Findings.withLock(func() {
			x.violation.Shrunk = &report.Shrunk{Calls: sh.calls, Complete: complete, From: originalSize, To: sizeOf(smallest)}
		})
	}
	if !changed {
		return nil
	}
	return tr.mergeDuplicate(x, smallest)
}

// mergeDuplicate removes a finding and its files if it has shrunk to the same scenario as an earlier finding.
func (tr *Triager) mergeDuplicate(x *finding, smallest scenario.Scenario) error {
	if tr.Findings.merge(x, smallest) && x.basePath != "" {
		if err := removeFiles(x.basePath); err != nil {
			return fmt.Errorf("remove the files of a duplicate failure: %w", err)
		}
	}
	return nil
}

// replayUntilPass executes a scenario up to the given number of times, and stops at the first
// trial that does not violate the property. The last replay waits for a full proof, so that its
// trial can be saved.
func (tr *Triager) replayUntilPass(ctx context.Context, s scenario.Scenario, property string, times int) (last Trial, allFailed bool, err error) {
	for i := range times {
		if last, err = tr.Executor.Execute(ctx, s, trial.Options{Recheck: i < times-1}); err != nil || !Violates(last.Judgement, property) {
			return last, false, err
		}
	}
	return last, true, nil
}

// replaceTrial saves another trial for a finding. The scenario of that trial has failed in all of
// the given number of replays.
func (tr *Triager) replaceTrial(x *finding, t Trial, replays int) error {
	violation, ok := ViolationOf(t.Judgement, x.property, x.violation.Order)
	if !ok {
		return fmt.Errorf("replace the failure %s: its trial does not violate %s", x.basePath, x.property)
	}
	if err := tr.rewrite(x, t, violation); err != nil {
		return err
	}
	tr.Findings.withLock(func() {
		x.violation.Reproduced = report.Reproduced{Failed: replays, Runs: replays}
		tr.Findings.noteIfFirst(x)
	})
	return nil
}
