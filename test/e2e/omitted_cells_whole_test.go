//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestOmittedCellsHideNoBug(t *testing.T) {
	t.Parallel()
	for _, reason := range plan.OmissionReasons() {
		switch reason {
		case plan.ReasonAlreadyFailed:
			continue // the verdict is fail already
		case plan.ReasonAlreadyStalled:
			continue // not a rule: the cell was tried, and the run has the warning already
		case plan.ReasonDifferentRecovery, plan.ReasonDependsOnTiming:
			continue // not a rule: these cells were tried, and their faults did not fire
		}
		if !slices.ContainsFunc(omittedBugs, func(h omittedBug) bool { return h.reason == reason }) {
			t.Errorf("omittedBugs has no bug for the rule: %s", reason)
		}
	}
	for _, h := range omittedBugs {
		t.Run(h.reason, func(t *testing.T) {
			s := borrowSession(t)
			r := prepareRun(t, s, h.target(t))
			r.Options.Orders = h.orders
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !r.Recorder.AllPassed {
				t.Fatalf("the fault-free runs do not pass: %v", r.Findings.Result("").Why)
			}
			visited, left := r.cells(h.points)
			left = slices.DeleteFunc(left, func(c plan.Cell) bool { return !h.leftOut(c) })
			if len(left) == 0 {
				t.Fatal("the rule leaves no such cell out")
			}
			t.Logf("%d cells are visited, %d are left out", len(visited), len(left))
			if !anyCellFails(t, r, left) {
				t.Error("the cells that are left out do not show the bug: the test's premise is wrong")
			}
			if !anyCellFails(t, r, visited) {
				t.Error("the cells that are visited do not show the bug")
			}
		})
	}
}

// Two transactions that begin at the same time get different numbers, so a point can select either of them in
// every trial.
func TestConcurrentBeginsHaveDistinctPoints(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "app-begins-twice")
	addSchema(`CREATE TABLE visits (n int)`)(&target)
	for _, point := range []string{`app.0/postgres "begin" #1 before`, `app.0/postgres "begin" #2 before`} {
		v := runTrials(t, s, target, parseScenario(t, withFaults(twoOrders, faultAt(point, "cut"))), 1)[0]
		if !v.AllFaultsFired() {
			t.Errorf("%s: %s", point, v.WhyNotFired())
		}
	}
}
