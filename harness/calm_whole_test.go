//go:build whole

package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/sweep"
)

// TestABusyMomentDoesNotCostTheFaultFreeRun: a fault-free run without a verdict is
// executed once more, and only once.
func TestABusyMomentDoesNotCostTheFaultFreeRun(t *testing.T) {
	session := borrow(t)
	for times, earned := range []bool{true, true, false} {
		r := prepared(t, session, withRelays(reference(t), 1))
		r.Options.Orders = 1
		j := &undecided{Job: r.Pool.Jobs[0], times: times}
		r.Pool.Jobs = []sweep.Job{j}
		if err := r.Recorder.RecordAll(t.Context()); err != nil {
			t.Fatal(err)
		}
		if r.Recorder.AllPassed != earned {
			t.Errorf("%d undecided trials at first: earned %t, want %t", times, r.Recorder.AllPassed, earned)
		}
		if want := len(r.Recorder.Recordings) + min(times, 1); j.n != want {
			t.Errorf("%d undecided trials at first: %d trials, want %d", times, j.n, want)
		}
	}
}

// A recording whose first publish has no answer would have cells for the second alone, which no other trial has.
func TestARunThatHasStumbledIsRecordedAgain(t *testing.T) {
	session := borrow(t)
	for times, want := range []int{1, 2, sweep.MaxTries, sweep.MaxTries} {
		r := prepared(t, session, reference(t))
		r.Options.Orders = 1
		j := &impatient{Job: r.Pool.Jobs[0], times: times}
		r.Pool.Jobs = []sweep.Job{j}
		if err := r.Recorder.RecordFirst(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{Points: `"publish" #1`})
		if j.n != want || !r.Recorder.AllPassed || (len(cells) > 0) != (times < sweep.MaxTries) {
			t.Errorf("%d trials that stumble: %d trials, want %d; earned %t, %d cells at the first publish", times, j.n, want, r.Recorder.AllPassed, len(cells))
		}
	}
}
