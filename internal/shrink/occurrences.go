package shrink

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// AtFirstOccurrence returns the fault with each of its points at the first occurrence.
func AtFirstOccurrence(f faults.Fault) faults.Fault { return lowerOccurrences(f, maxOccurrence(f)) }

// earlierOccurrences first moves all faults to the first occurrence. Then it moves one fault at a
// time: to the first occurrence, to half of its number, and back by one.
func earlierOccurrences(s scenario.Scenario) (list []scenario.Scenario) {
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

// fewerOrders removes one step of the workload, starting with the last, or one of two concurrent
// orders. The exchanges of that order disappear, so a fault may now need an earlier occurrence. The
// occurrences are tried unchanged, lower by a few, lower by one order's share, and at the first.
func fewerOrders(s scenario.Scenario) (list []scenario.Scenario) {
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

// lowerOccurrences lowers the occurrence of each point of the fault, but not below 1.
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
