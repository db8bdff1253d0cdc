package triage

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/shrink"
)

// muchSmallerScenarios returns much smaller scenarios to try before shrinking step by step. Each scenario keeps one
// step of the workload: the step that places the order named in the violation, or the first step. One step is
// enough to show most bugs.
//
// If the original scenario has several faults, the first scenarios in the list keep only one fault each.
// Step-by-step shrinking removes one order or one fault at a time, so it gets stuck if an order and a fault must
// be removed together.
func muchSmallerScenarios(s scenario.Scenario, order string) (list []scenario.Scenario) {
	if len(s.Operations()) > 0 {
		return scenariosOfOneOrder(s, order)
	}
	if len(s.Segments) > 0 {
		return segmentsEndingAtOrder(s, order)
	}
	severalFaults := len(s.Faults) > 1 && countHoldsAndDrops(s) == 0
	manyOrders := scenarioSize(s).Orders > fewOrders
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

// withoutUnfiredFaults returns the trial's scenario without the faults that did not fire, or nil if all faults
// fired. These faults must be removed together, because the shrinker rejects any scenario in which a fault does
// not fire.
func (t Trial) withoutUnfiredFaults() []scenario.Scenario {
	if len(t.Scenario.Segments) > 0 || t.AllFaultsFired() {
		return nil
	}
	fired := t.firedFaultIndexes()
	s := t.Scenario
	s.Faults = nil
	for i, f := range t.Scenario.Faults {
		if fired[i] {
			s.Faults = append(s.Faults, f)
		}
	}
	return []scenario.Scenario{s}
}

// segmentsEndingAtOrder returns shortened copies of a scenario with segments. Each copy ends with the segment that places the given order,
// and keeps two segments, four segments, and so on. The shortest copy has two segments, because a fault often
// causes a violation in the next segment.
func segmentsEndingAtOrder(s scenario.Scenario, order string) (list []scenario.Scenario) {
	all := s.All()
	end := 1 + SegmentOf(all, order)
	for n := 2; end > 0 && n < 2*end && len(all) > 2; n *= 2 {
		list = append(list, s.Made(all[max(0, end-n):end]))
	}
	return list
}

// scenariosOfOneOrder returns the scenario with only the steps on the order that the token is about. A fault stays if its
// segment does.
func scenariosOfOneOrder(s scenario.Scenario, token string) []scenario.Scenario {
	_, order := manifest.SplitToken(token)
	var kept []scenario.Segment
	for _, segment := range s.All() {
		segment.Workload = slices.DeleteFunc(slices.Clone(segment.Workload), func(step scenario.Step) bool { return step.Subject() != order })
		if segment.Pace == scenario.Burst && len(segment.Workload) == 1 {
			segment.Pace = ""
		}
		isPlain := func(s scenario.Segment) bool { return s.Pace == "" && len(s.Faults) == 0 }
		switch last := len(kept) - 1; {
		case len(segment.Workload) == 0:
		case last >= 0 && isPlain(kept[last]) && isPlain(segment):
			kept[last].Workload = append(kept[last].Workload, segment.Workload...)
		default:
			kept = append(kept, segment)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	return []scenario.Scenario{s.Made(kept)}
}

// SegmentOf returns the index of the segment that contains the given order, or -1.
func SegmentOf(segments []scenario.Segment, order string) int {
	return slices.IndexFunc(segments, func(s scenario.Segment) bool {
		return slices.ContainsFunc(s.Workload, func(step scenario.Step) bool { return step.Has(order) })
	})
}
