package sweep

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

func TestBudget(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name string
		b    Budget
		want bool
	}{
		{"none", NewBudget(0, now.Add(-time.Hour)), false},
		{"left", NewBudget(time.Hour, now), false},
		{"spent", NewBudget(time.Minute, now.Add(-time.Hour)), true},
	} {
		if got := c.b.isUsedUp(); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

// A dial compares the deadline with the clock, so it can time out before its context has ended.
func TestATimeoutInTheSchemaStepIsAnErrorOnlyBeforeTheBudgetEnds(t *testing.T) {
	const stepTime = time.Millisecond
	for budget, want := range map[time.Duration]error{stepTime: nil, time.Hour: os.ErrDeadlineExceeded} {
		for range 200 { // the timer often wins the race
			r, _ := newFakeRun(t, nil)
			r.Options.Budget, r.startedAt = budget, time.Now()
			err := r.CreateJobs(t.Context(), func(context.Context, int) (Job, error) {
				for { // a sleep would let the context's timer fire first
					if time.Since(r.startedAt) >= stepTime {
						return nil, os.ErrDeadlineExceeded
					}
				}
			})
			if !errors.Is(err, want) {
				t.Fatalf("with a budget of %v, the error is %v, want %v", budget, err, want)
			}
		}
	}
}

func TestNoCellStartsAfterTheBudget(t *testing.T) {
	r, job := newFakeRun(t, nil)
	job.answer = func(call) answer {
		r.Budget = NewBudget(time.Nanosecond, time.Now().Add(-time.Second))
		return answer{}
	}
	cells := killCells(t, "a", "b", "c")
	wantEqual(t, "statuses", visit(t, r, cells), report.Exercised, report.NotTried, report.NotTried)
	wantEqual(t, "trials", job.executed(), "a")
	wantEqual(t, "not tried", r.Result().NotTried, report.LeftOut{Reason: report.ReasonBudget, Cells: 2})
}

// After the budget, a cell whose fault did not fire is not retried. A cell that may show a violation is.
func TestOnlyAnOverdueTrialIsRetriedAfterTheBudget(t *testing.T) {
	for want, first := range map[report.Status]answer{report.NotTried: notFired(), report.Violated: unknown("an event is missing")} {
		r, job := newFakeRun(t, nil)
		next := inOrder(first, loss("o1"))
		job.answer = func(c call) answer {
			r.Budget = NewBudget(time.Second, time.Now().Add(-time.Hour))
			return next(c)
		}
		wantEqual(t, "statuses", visit(t, r, killCells(t, "a")), want)
		if got := r.ShouldGiveUp(true); got != (want == report.Violated) {
			t.Errorf("after the status %s, an overdue trial is given up: %t", want, got)
		}
	}
}
