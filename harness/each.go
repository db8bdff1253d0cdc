package harness

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/search"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// perOrder is how many events the orders of the fault-free runs had.
type perOrder struct {
	least, most int
	// batch: the orders of a customer were there at once in one of the runs, and what
	// follows from each might have been joined.
	batch bool
}

func (p *perOrder) add(s scenario.Scenario, b *properties.Baseline) {
	for _, n := range b.Events {
		if p.most == 0 {
			p.least = n
		}
		p.least, p.most = min(p.least, n), max(p.most, n)
	}
	p.batch = p.batch || s.Pace == scenario.Batch && len(b.Events) > 1
}

// each is the number where every order has the same, and more than one; else 0: that there
// are fewer in a trial shows nothing then.
func (p perOrder) each() int {
	if !p.batch || p.least != p.most || p.most < 2 {
		return 0
	}
	return p.most
}

// learnBatch makes the recorded batch run too, where an order of the only one that was made
// has several events.
func (r *run) learnBatch(ctx context.Context) error {
	if r.events.most < 2 || r.events.batch {
		return nil
	}
	for _, one := range search.Runs(r.shape()) {
		if one.Name != search.RunBatch {
			continue
		}
		v, err := r.try(ctx, 0, one.Scenario)
		if err != nil {
			return fmt.Errorf("the fault-free batch run: %w", err)
		}
		r.learn(v)
	}
	return nil
}

// strikesApp reports whether a fault may keep the app from a part of what it does for an
// order, which can take more than one transaction.
func strikesApp(s scenario.Scenario) bool {
	return slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool {
		on := f.Target()
		return on.Role == targets.RoleApp && (f.Do.OnProcess() || on.Server != faults.Broker)
	})
}
