package sweep

import (
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

// gracePeriodAfterBudget is how long running trials may continue after the time budget is used up. This extra time lets a
// running chain finish. The cells of an unfinished chain would not count as tested.
const gracePeriodAfterBudget = 3 * time.Second

// Budget is the time limit of a sweep. The zero value means no limit.
type Budget struct {
	totalTime time.Duration
	deadline  time.Time
}

// NewBudget returns a time budget that ends at start plus total. A total of 0 means no limit.
func NewBudget(total time.Duration, start time.Time) Budget { return Budget{total, start.Add(total)} }

func (b Budget) isUsedUp() bool { return b.isExceededBy(0) }

func (b Budget) isExceededBy(d time.Duration) bool {
	return b.totalTime != 0 && time.Since(b.deadline) >= d
}

// ShouldGiveUp reports whether a running trial must be aborted because the time budget is used up. A trial with an
// overdue event continues if the run has no violation yet. Otherwise the run would report no violation although an
// event is missing.
func (r *Run) ShouldGiveUp(overdue bool) bool {
	return r.Budget.isExceededBy(gracePeriodAfterBudget) && (!overdue || !r.Options.FinishOverdueTrials && r.Findings.Result("").Verdict == properties.Fail)
}
