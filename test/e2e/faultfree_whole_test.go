//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// A fault-free run without a verdict is retried exactly once.
func TestAFaultFreeRunWithoutAVerdictIsRetriedOnce(t *testing.T) {
	session := borrowSession(t)
	for times, allPassed := range []bool{true, true, false} {
		r := prepareRun(t, session, withRelays(reference(t), 1))
		r.Options.Orders = 1
		j := &undecidedJob{Job: r.Pool.Jobs[0], times: times}
		r.Pool.Jobs = []sweep.Job{j}
		if err := r.Recorder.RecordAll(t.Context()); err != nil {
			t.Fatal(err)
		}
		if r.Recorder.AllPassed != allPassed {
			t.Errorf("%d undecided trials at first: all passed: %t, want %t", times, r.Recorder.AllPassed, allPassed)
		}
		if want := len(r.Recorder.Recordings) + min(times, 1); j.n != want {
			t.Errorf("%d undecided trials at first: %d trials, want %d", times, j.n, want)
		}
	}
}

// If the first publish of a recording has no answer, the sweep would get cells only for the second publish, which
// no other trial has. So the run is recorded again.
func TestARunWithAFailedPublishIsRecordedAgain(t *testing.T) {
	session := borrowSession(t)
	for times, want := range []int{1, 2, 2} {
		r := prepareRun(t, session, reference(t))
		r.Options.Orders = 1
		j := &cutPublishJob{Job: r.Pool.Jobs[0], times: times}
		r.Pool.Jobs = []sweep.Job{j}
		if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{PointFilter: `"publish" #1`})
		if j.n != want || !r.Recorder.AllPassed || (len(cells) > 0) != (times < 2) {
			t.Errorf("%d trials with a cut publish: %d trials, want %d; all passed: %t, %d cells at the first publish", times, j.n, want, r.Recorder.AllPassed, len(cells))
		}
	}
}
