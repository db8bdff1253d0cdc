package harness

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
)

// glanced is how many cells are visited before the other fault-free runs are recorded. Most
// broken outboxes are convicted by one of the likeliest.
const glanced = 5

// glance visits the likeliest cells of the first fault-free run before the others are recorded,
// for a run that stops at its first violation: to record them all takes more trials than most
// convictions. Without one, the sweep visits these cells again, with all that the other runs have
// shown: how many events an order has, for one. Where the budget leaves no time for that, this visit counts.
func (r *run) glance(ctx context.Context) error {
	if err := r.recordFirst(ctx, 1); err != nil || r.stopped() || !r.earned {
		return err
	}
	all, err := r.plan()
	if err != nil {
		return err
	}
	cells := r.share(all)
	cells = cells[:min(len(cells), glanced)]
	w := r.newWalk(plan.Alone(cells...), &seconds{})
	w.sweep.Phase = "first look" // the result counts these cells only where they convict or a sweep follows
	if err := w.visit(ctx); err != nil || r.stopped() {
		return err
	}
	for _, c := range cells {
		if told := r.coverage.cells[c.String()]; told.Status == report.Exercised && told.Reason == "" {
			r.glanced = append(r.glanced, c.String())
		}
	}
	r.coverage = nil
	return nil
}
