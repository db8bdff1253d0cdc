package sweep

import (
	"errors"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// gracePeriodAfterBudget is how long running trials may continue after the time budget is used up. Most of them
// end within this time, and the cell of an unfinished trial would not count as tested.
const gracePeriodAfterBudget = 3 * time.Second

// Budget is the time limit of a sweep. The zero value means no limit.
type Budget struct {
	totalTime time.Duration
	deadline  time.Time
}

// NewBudget returns a time budget that ends at start plus total. A total of 0 means no limit.
func NewBudget(total time.Duration, start time.Time) Budget { return Budget{total, start.Add(total)} }

// timeLeft returns 0 if there is no limit.
func (b Budget) timeLeft() time.Duration {
	if b.totalTime == 0 {
		return 0
	}
	return time.Until(b.deadline)
}

func (b Budget) isUsedUp() bool { return b.isExceededBy(0) }

func (b Budget) isExceededBy(d time.Duration) bool {
	return b.totalTime != 0 && time.Since(b.deadline) >= d
}

// ShouldGiveUp reports whether a running trial must be aborted because the time budget is used up. A trial with an
// overdue event continues if the run has no violation yet. Otherwise the run would report no violation although an
// event is missing.
func (r *Run) ShouldGiveUp(overdue bool) bool {
	if !r.Budget.isExceededBy(gracePeriodAfterBudget) {
		return false
	}
	if !overdue || !r.Options.FinishOverdueTrials && r.Findings.Result("").Verdict == properties.Fail {
		return true
	}
	r.hasOverrunBudget.Store(true)
	return false
}

// recordingWorker returns a worker for fault-free runs. The time budget does not end these runs if random scenarios
// follow, because those need the recordings and have their own time.
func (r *Run) recordingWorker(index int) Worker {
	if r.Options.explores() {
		return r.Worker(index)
	}
	return Worker{run: r, jobIndex: index, shouldGiveUp: r.ShouldGiveUp}
}

// errUnlessGivenUp returns nil for the error of a trial that the time budget has ended, and any other error unchanged.
func errUnlessGivenUp(err error) error {
	if errors.Is(err, trial.ErrGivenUp) {
		return nil
	}
	return err
}

// reportBudgetOverrun tells the user if the run has exceeded its time budget.
func (r *Run) reportBudgetOverrun() {
	if b := r.Budget; r.hasOverrunBudget.Load() {
		r.notes.add(properties.Note{Text: fmt.Sprintf("The run went %.0f s beyond its budget of %v, to find out what became of an overdue event or effect.", time.Since(b.deadline).Seconds(), b.totalTime)})
	}
}

// reportBudget tells the user if the time budget was too short for any cell, or if the run has exceeded it.
func (r *Run) reportBudget() {
	r.reportBudgetOverrun()
	b := r.Budget
	if !b.isUsedUp() || r.Options.SkipSweep || r.coverage.hasTestedCell() {
		return
	}
	why := "no trial with a fault had finished"
	if _, lacksSchema := r.Pool.Jobs[0].(jobWithoutSchema); lacksSchema {
		why = "the target's schema was not created yet"
	} else if len(r.Recorder.Recordings) == 0 {
		why = "the first fault-free run had not finished, and the cells are planned from it"
	}
	r.Findings.AddUnknownReason(fmt.Sprintf("the budget of %v was spent before the first cell: %s; set a longer --budget", b.totalTime, why))
}
