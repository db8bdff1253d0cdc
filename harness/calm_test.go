package harness

import (
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// undecided is a job whose first trials show that the harness met a problem.
type undecided struct {
	sweep.Job
	times int
	n     int
}

func (j *undecided) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	out, err := j.Job.Execute(ctx, s, b, m)
	if j.n++; j.n <= j.times && err == nil {
		last := len(out.History) - 1
		problem := properties.Event{Seq: last + 1, At: out.History[last].At, Kind: properties.KindProblem, Problem: "the machine was busy"}
		end := out.History[last]
		end.Seq++
		out.History = append(out.History[:last:last], problem, end)
	}
	return out, err
}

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

// impatient is a job in whose first trials a relay gives its first publish up.
type impatient struct {
	sweep.Job
	times, n int
}

func (j *impatient) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if j.n++; j.n > j.times {
		return j.Job.Execute(ctx, s, b, m)
	}
	var err error
	if s.Faults, err = faults.ParseFaults(`cut at relay.0/broker "publish" #1 before`); err != nil {
		return trial.Outcome{}, err
	}
	return j.Job.Execute(ctx, s, b, m)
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
		cells, _ := plan.Cells(r.Recorder.Recordings[0], plan.Options{Points: `"publish" #1`})
		if j.n != want || !r.Recorder.AllPassed || (len(cells) > 0) != (times < sweep.MaxTries) {
			t.Errorf("%d trials that stumble: %d trials, want %d; earned %t, %d cells at the first publish", times, j.n, want, r.Recorder.AllPassed, len(cells))
		}
	}
}
