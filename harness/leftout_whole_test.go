//go:build whole

package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/plan"
)

func TestWhatIsLeftOutHidesNothing(t *testing.T) {
	t.Parallel()
	for _, reason := range plan.Reasons() {
		switch reason {
		case plan.ReasonAlreadyFailed:
			continue // the verdict is fail already
		case plan.ReasonRecovery, plan.ReasonSchedule:
			continue // no rule: these cells were tried, and found nothing to strike
		}
		if !slices.ContainsFunc(hidden, func(h hiding) bool { return h.reason == reason }) {
			t.Errorf("no bug hides behind the rule: %s", reason)
		}
	}
	for _, h := range hidden {
		t.Run(h.reason, func(t *testing.T) {
			s := borrow(t)
			r := prepared(t, s, h.target(t))
			r.Options.Orders = h.orders
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !r.Recorder.AllPassed {
				t.Fatalf("the fault-free runs are not earned: %v", r.Findings.Result("").Why)
			}
			visited, left := r.cells(h.points)
			left = slices.DeleteFunc(left, func(c plan.Cell) bool { return !h.leftOut(c) })
			if len(left) == 0 {
				t.Fatal("the rule leaves no such cell out")
			}
			t.Logf("%d cells are visited, %d are left out", len(visited), len(left))
			if !convicts(t, r, left) {
				t.Error("the cells that are left out do not show the bug: this test shows nothing")
			}
			if !convicts(t, r, visited) {
				t.Error("the cells that are visited do not show the bug")
			}
		})
	}
}

// Two transactions that begin at the same time have two names: a point finds
// each of them in every trial.
func TestBeginsThatOverlapHaveNamesOfTheirOwn(t *testing.T) {
	s := borrow(t)
	target := variation(t, "app-begins-twice")
	schema(`CREATE TABLE visits (n int)`)(&target)
	for _, point := range []string{`app.0/postgres "begin" #1 before`, `app.0/postgres "begin" #2 before`} {
		v := attempt(t, s, target, parse(t, faulted(twoOrders, at(point, "cut"))), 1)[0]
		if !v.AllFired() {
			t.Errorf("%s: %s", point, v.WhyNotFired())
		}
	}
}
