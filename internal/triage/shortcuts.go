package triage

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/shrink"
)

// shortcuts returns much smaller scenarios to try before shrinking step by step. Each has one step
// of the workload: the step of the violated order, or the first step. Most bugs need no more.
//
// With several faults, the first shortcuts have only one fault each. Step-by-step shrinking removes
// either an order or a fault, so it can get stuck where both must go together.
func shortcuts(s scenario.Scenario, order string) (list []scenario.Scenario) {
	if len(s.Segments) > 0 {
		return lastSegments(s, order)
	}
	severalFaults := len(s.Faults) > 1 && countPins(s) == 0
	manyOrders := sizeOf(s).Orders > fewOrders
	if len(s.Workload) == 1 || !severalFaults && !manyOrders {
		return nil
	}
	var steps []scenario.Step
	for i, step := range s.Workload {
		switch {
		case step.Has(order):
			steps = slices.Insert(steps, 0, step)
		case i == 0:
			steps = append(steps, step)
		}
	}
	var atFirstOccurrence []faults.Fault
	for _, f := range s.Faults {
		atFirstOccurrence = append(atFirstOccurrence, shrink.AtFirstOccurrence(f))
	}
	add := func(step scenario.Step, with ...faults.Fault) {
		smaller := s
		smaller.Workload, smaller.Faults = []scenario.Step{step}, with
		list = append(list, smaller)
	}
	if severalFaults {
		for _, step := range steps {
			for _, f := range atFirstOccurrence {
				add(step, f)
			}
		}
	}
	if manyOrders {
		for _, step := range steps {
			add(step, atFirstOccurrence...)
		}
	}
	return list
}

// withoutUnfiredFaults returns the trial's scenario without the faults that did not fire, or
// nothing if all fired. To remove them one at a time would always leave a fault that does not fire.
func (t Trial) withoutUnfiredFaults() []scenario.Scenario {
	if len(t.Scenario.Segments) > 0 || t.AllFired() {
		return nil
	}
	fired := t.firedIndexes()
	s := t.Scenario
	s.Faults = nil
	for i, f := range t.Scenario.Faults {
		if fired[i] {
			s.Faults = append(s.Faults, f)
		}
	}
	return []scenario.Scenario{s}
}

// lastSegments returns parts of a chain that end with the segment of the violated order: the last
// two segments, the last four, and so on. The damage of a segment usually shows in the next one.
func lastSegments(s scenario.Scenario, order string) (list []scenario.Scenario) {
	all := s.All()
	end := 1 + SegmentOf(all, order)
	for n := 2; end > 0 && n < 2*end && len(all) > 2; n *= 2 {
		list = append(list, s.Made(all[max(0, end-n):end]))
	}
	return list
}

// SegmentOf returns the index of the segment that has the order, or -1.
func SegmentOf(segments []scenario.Segment, order string) int {
	return slices.IndexFunc(segments, func(s scenario.Segment) bool {
		return slices.ContainsFunc(s.Workload, func(step scenario.Step) bool { return step.Has(order) })
	})
}
