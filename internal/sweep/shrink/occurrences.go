package shrink

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// AtFirstOccurrence returns a copy of the fault in which every occurrence number is 1. For example, "commit" #3
// becomes "commit" #1.
func AtFirstOccurrence(f faults.Fault) faults.Fault { return lowerOccurrences(f, maxOccurrence(f)) }

// proposeEarlierOccurrences proposes scenarios whose faults have lower occurrence numbers. The first proposal sets all
// numbers to 1. The other proposals change one fault each: they set its number to 1, halve the number, or subtract
// 1.
func proposeEarlierOccurrences(s scenario.Scenario) (list []scenario.Scenario) {
	if maxOccurrence(s.Faults...) <= 1 {
		return nil
	}
	list = append(list, lowerAllOccurrences(s, maxOccurrence(s.Faults...)))
	for i, f := range s.Faults {
		n := maxOccurrence(f)
		for _, by := range []int{n - 1, n / 2, 1} {
			if n > 1 {
				list = append(list, replaceFault(s, i, lowerOccurrences(f, by)))
			}
		}
	}
	return list
}

// proposeFewerOrders proposes scenarios without one step of the workload, or without one of two concurrent orders. It
// starts with the last step. Removing an order also removes its exchanges, so a fault may need a lower occurrence
// number. Each scenario is therefore proposed in several variants. In these variants, the occurrence numbers are
// unchanged, lowered by 1 to 3, lowered by the average number of occurrences per order, or set to 1.
func proposeFewerOrders(s scenario.Scenario) (list []scenario.Scenario) {
	placed, aborted := s.Orders()
	orders, highest := len(placed)+len(aborted), maxOccurrence(s.Faults...)
	for i, step := range slices.Backward(s.Workload) {
		var shorter []scenario.Scenario
		for _, one := range step.Apart() {
			shorter = append(shorter, replaceStep(s, i, one))
		}
		if len(s.Workload) > 1 {
			shorter = append(shorter, replaceStep(s, i))
		}
		for _, candidate := range shorter {
			for _, by := range []int{0, 1, 2, 3, (highest + orders - 1) / orders, highest} {
				list = append(list, lowerAllOccurrences(candidate, by))
			}
		}
	}
	return list
}

// maxOccurrence returns the highest occurrence in the points of the faults, or 0 if they have no points.
func maxOccurrence(list ...faults.Fault) (n int) {
	for _, f := range list {
		editPoints(f, func(p *faults.Point) { n = max(n, p.N) })
	}
	return n
}

// lowerOccurrences subtracts the given amount from each occurrence number of the fault. No number goes below 1.
func lowerOccurrences(f faults.Fault, by int) faults.Fault {
	return editPoints(f, func(p *faults.Point) { p.N = max(1, p.N-by) })
}

func lowerAllOccurrences(s scenario.Scenario, by int) scenario.Scenario {
	s.Faults = slices.Clone(s.Faults)
	for i, f := range s.Faults {
		s.Faults[i] = lowerOccurrences(f, by)
	}
	return s
}
