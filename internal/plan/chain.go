package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// Links is a chain: one scenario that visits several cells.
type Links struct {
	Scenario scenario.Scenario
	// Cells tells for each segment of the scenario's Segments which of the cells
	// it visits; -1 for an order in peace.
	Cells []int
	// Orders tells which order of the recorded run each of the scenario's repeats.
	Orders map[string]string
}

// Chain makes one scenario of cells of one run that have segments. It begins and ends with an
// order in peace. One follows each broken connection too: the client may learn of it only then, and
// the next fault might restart a role that has ended its work for good.
func Chain(cells []Cell) Links {
	of := cells[0].Scenario
	first := firstPlaced(of)
	out := Links{Orders: map[string]string{}}
	// Another token, and nothing else of the order, is new.
	rename := func(o scenario.Order) scenario.Order {
		was := o.Order
		o.Order = fmt.Sprintf("%s-%d", o.Order, len(out.Cells))
		out.Orders[o.Order] = was
		return o
	}
	peace := func() []scenario.Step {
		o := rename(first)
		return []scenario.Step{{Place: &o}}
	}
	out.Scenario = scenario.Scenario{Target: of.Target, Replicas: of.Replicas, Workload: peace()}
	add := func(s scenario.Segment, cell int) {
		out.Scenario.Segments = append(out.Scenario.Segments, s)
		out.Cells = append(out.Cells, cell)
	}
	out.Cells = []int{-1} // so that the first segment has a number of its own
	for i, c := range cells {
		segment := *c.Segment
		segment.Workload = nil
		for _, step := range c.Segment.Workload {
			segment.Workload = append(segment.Workload, renamed(step, rename))
		}
		add(segment, i)
		if i == len(cells)-1 || c.Fault.Do != faults.Kill {
			add(scenario.Segment{Workload: peace()}, -1)
		}
	}
	out.Cells = out.Cells[1:]
	return out
}

// Struck tells for each of the Segments of what was played of the chain which cell's fault it has; -1 for none.
func (l Links) Struck(played scenario.Scenario) (cells []int) {
	for _, p := range played.Segments {
		cell := -1
		if len(p.Faults) > 0 {
			cell = l.Cells[slices.IndexFunc(l.Scenario.Segments, func(s scenario.Segment) bool { return s.Workload[0].Has(firstOrder(p.Workload[0])) })]
		}
		cells = append(cells, cell)
	}
	return cells
}

// renamed is the step with other orders.
func renamed(step scenario.Step, rename func(scenario.Order) scenario.Order) scenario.Step {
	switch {
	case step.Place != nil:
		o := rename(*step.Place)
		step.Place = &o
	case step.Abort != nil:
		o := rename(*step.Abort)
		step.Abort = &o
	}
	step.Overlap, step.Together = slices.Clone(step.Overlap), slices.Clone(step.Together)
	for i := range step.Overlap {
		step.Overlap[i] = rename(step.Overlap[i])
	}
	for i := range step.Together {
		step.Together[i] = renamed(step.Together[i], rename)
	}
	return step
}

// firstPlaced is the first order that a scenario places.
func firstPlaced(s scenario.Scenario) scenario.Order {
	for _, step := range s.Workload {
		for _, one := range append([]scenario.Step{step}, step.Apart()...) {
			if one.Place != nil {
				return *one.Place
			}
		}
	}
	return order(1)
}

// Baseline is what the chain must show of its orders: what the recorded run
// showed of those that they repeat.
func (l Links) Baseline(of *properties.Baseline) *properties.Baseline {
	if of == nil {
		return nil
	}
	b := &properties.Baseline{Events: map[string]int{}, Apart: of.Apart, Later: of.Later, Told: of.Told}
	for is, was := range l.Orders {
		if n, known := of.Events[was]; known {
			b.Events[is] = n
		}
	}
	return b
}
