package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// CellChain is a chain: one scenario that tests several cells in sequence.
type CellChain struct {
	Scenario scenario.Scenario
	// CellIndexBySegment holds, for each segment of the scenario, the index of the cell that the segment tests. The index is -1
	// for a fault-free segment.
	CellIndexBySegment []int
	// OriginalByOrder is a map from the name of an order in the chain to the name of the original order in the
	// recorded run.
	OriginalByOrder map[string]string
}

// NewChain joins cells into one scenario. Every cell must have a segment. The chain begins and ends with a fault-free order. Such
// an order also follows each fault that leaves the processes alone, because the damage may show only at the next order. Without
// that order, the next fault could restart a stuck role and hide the bug.
func NewChain(cells []Cell) CellChain {
	if cells[0].Operation != "" {
		return newOperationChain(cells)
	}
	run := cells[0].Scenario
	chain := CellChain{OriginalByOrder: map[string]string{}}
	number := 0 // the segment's number; 0 is the workload before the first segment
	rename := func(o scenario.Order) scenario.Order {
		original := o.Order
		o.Order = fmt.Sprintf("%s-%d", original, number)
		chain.OriginalByOrder[o.Order] = original
		return o
	}
	add := func(s scenario.Segment, cell int) {
		number++
		s.Workload = renameOrders(s.Workload, rename)
		chain.Scenario.Segments, chain.CellIndexBySegment = append(chain.Scenario.Segments, s), append(chain.CellIndexBySegment, cell)
	}
	faultFree := []scenario.Step{stepPlacingFirstOrder(run)}
	chain.Scenario = run.Made([]scenario.Segment{{Workload: renameOrders(faultFree, rename)}})
	for i, c := range cells {
		add(*c.Segment, i)
		if i == len(cells)-1 || slices.ContainsFunc(c.Segment.Faults, leavesProcessAlone) {
			add(scenario.Segment{Workload: faultFree}, -1)
		}
	}
	return chain
}

func leavesProcessAlone(f faults.Fault) bool { return !f.Do.OnProcess() }

// CellsOfSegments returns the cell index for each segment of a chain that was actually executed. The index is -1
// for a segment without a fault. The result complete lists the cells whose segments have kept all their faults.
func (l CellChain) CellsOfSegments(executed scenario.Scenario) (cells, complete []int) {
	for _, segment := range executed.Segments {
		cell := -1
		if len(segment.Faults) > 0 {
			planned := slices.IndexFunc(l.Scenario.Segments, func(s scenario.Segment) bool { return s.Workload[0].Has(firstOrder(segment.Workload[0])) })
			if cell = l.CellIndexBySegment[planned]; len(segment.Faults) == len(l.Scenario.Segments[planned].Faults) {
				complete = append(complete, cell)
			}
		}
		cells = append(cells, cell)
	}
	return cells, complete
}

// Baseline converts the baseline of the recorded run into a baseline for the chain. Each order of the chain must
// produce as many events as the order that it copies.
func (l CellChain) Baseline(ofRun *history.Baseline) *history.Baseline {
	if ofRun == nil {
		return nil
	}
	b := *ofRun
	// These fields describe the orders of the recorded run, and the chain has other orders.
	b.Events, b.Each, b.Whole, b.OrderWrites = map[string]int{}, 0, false, false
	operations := l.Scenario.Operations()
	for order, original := range l.OriginalByOrder {
		if n, known := ofRun.Events[original]; known {
			b.Events[order] = n
		}
		for _, operation := range operations {
			if n, known := ofRun.Events[manifest.TokenOf(operation, original, 1)]; known {
				b.Events[manifest.TokenOf(operation, order, 1)] = n
			}
		}
	}
	return &b
}

// renameOrders returns a copy of the steps in which rename has been applied to each order.
func renameOrders(steps []scenario.Step, rename func(scenario.Order) scenario.Order) (list []scenario.Step) {
	for _, step := range steps {
		switch {
		case step.Place != nil:
			o := rename(*step.Place)
			step.Place = &o
		case step.Abort != nil:
			o := rename(*step.Abort)
			step.Abort = &o
		case step.Do != nil:
			step = stepDoing(step.Do.Operation, rename(scenario.Order{Order: step.Do.Order}).Order)
		}
		step.Overlap, step.Together = slices.Clone(step.Overlap), renameOrders(step.Together, rename)
		for i := range step.Overlap {
			step.Overlap[i] = rename(step.Overlap[i])
		}
		list = append(list, step)
	}
	return list
}

// stepPlacingFirstOrder returns a workload step that places the first order that the scenario places.
func stepPlacingFirstOrder(s scenario.Scenario) scenario.Step {
	for _, step := range s.Workload {
		for _, one := range append([]scenario.Step{step}, step.Apart()...) {
			if one.Place != nil {
				return scenario.Step{Place: one.Place}
			}
		}
	}
	return placeOrderStep(1)
}
