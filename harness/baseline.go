package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// baseline is what the scenario's workload showed without faults, if it was
// run.
func (r *run) baseline(s scenario.Scenario) (b *properties.Baseline) {
	if len(s.AllFaults()) == 0 {
		return nil
	}
	r.lock(func() {
		b = r.baselines[workloadOf(s)]
		if each := r.events.each(); b != nil && each > 0 && (!r.events.parted || !strikesApp(s)) {
			all := *b
			all.Each, all.Whole = each, !r.events.parted
			b = &all
		}
	})
	return b
}

// learn keeps the baseline that a fault-free trial gives.
func (r *run) learn(v triage.Visit) {
	r.lock(func() { r.judged[r.calmKey(v.Scenario)] = v.Judgement })
	b := properties.BaselineOf(v.History)
	if b == nil {
		return
	}
	r.baseOn(v.Scenario, b)
	r.lock(func() { r.events.add(v.Scenario, b) })
}

// baseOn keeps a baseline for a scenario's workload.
func (r *run) baseOn(s scenario.Scenario, b *properties.Baseline) {
	r.lock(func() { r.baselines[workloadOf(s)] = b })
}

// workloadOf names a workload and its pace, whatever its faults.
func workloadOf(s scenario.Scenario) string {
	calm := s.Calm()
	text, err := json.Marshal(scenario.Scenario{Pace: s.Pace, Workload: s.Workload, Segments: calm.Segments})
	if err != nil {
		panic(err) // plain data
	}
	return string(text)
}

func (r *run) calmKey(s scenario.Scenario) string {
	return fmt.Sprint(r.target.Relays(s.Replicas), " ", workloadOf(s))
}

// perOrder is how many events the orders of the fault-free runs had.
type perOrder struct {
	least, most int
	// batch: the orders of a customer were there at once in one of the runs, and what
	// follows from each might have been joined.
	batch bool
	// parted: in one of the runs not all events of an order came of its own commit.
	parted bool
}

func (p *perOrder) add(s scenario.Scenario, b *properties.Baseline) {
	for _, n := range b.Events {
		if p.most == 0 {
			p.least = n
		}
		p.least, p.most = min(p.least, n), max(p.most, n)
	}
	p.parted = p.parted || !b.Whole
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

// caveat says which of an order's several events a pass does not vouch for; empty where it does for all.
func (p perOrder) caveat() string {
	if p.each() == 0 || !p.parted {
		return ""
	}
	return fmt.Sprintf("Every order has %d events here, and its own commit is not seen to make them all. One whose row was never written is not missed, and "+
		"one is enough where the app was killed or lost Postgres: to judge one kind at a time, give event.when in the manifest", p.most)
}

// learnBatch makes a batch run of two orders or more, where an order has several events and no such run was made.
func (r *run) learnBatch(ctx context.Context) error {
	if r.events.most < 2 || r.events.batch {
		return nil
	}
	shape := r.shape()
	shape.Orders = max(2, shape.Orders)
	for _, one := range plan.Runs(shape) {
		if one.Name != plan.RunBatch {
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
