package sweep

import (
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

// budgetOverrun is how long running trials may go on after the budget is spent. That is enough for
// a chain to end, and the cells of a chain count only at its end.
const budgetOverrun = 3 * time.Second

// Budget is the time after which a sweep ends. The zero value is never spent.
type Budget struct {
	total    time.Duration
	deadline time.Time
}

// NewBudget returns a budget that counts from start. A total of 0 means no limit.
func NewBudget(total time.Duration, start time.Time) Budget { return Budget{total, start.Add(total)} }

func (b Budget) spent() bool { return b.exceededBy(0) }

func (b Budget) exceededBy(d time.Duration) bool { return b.total != 0 && time.Since(b.deadline) >= d }

// ShouldGiveUp reports whether a trial of the sweep must end because of the budget. A trial that is
// about to prove the run's first violation goes on: otherwise the run would look clean although an
// event is missing.
func (r *Run) ShouldGiveUp(overdue bool) bool {
	return r.Budget.exceededBy(budgetOverrun) && (!overdue || !r.Options.ProveOverdue && r.Findings.Result("").Verdict == properties.Fail)
}
