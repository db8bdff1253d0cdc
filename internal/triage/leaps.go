package triage

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
)

// leaps are the scenario with one step of its workload alone, where that is much
// less: the step of the violated order, and the first. Most bugs need no more,
// and it saves the way there step by step. Of several faults each is tried alone
// with it before: to leave out only an order, or only a fault, can end where both
// are one too many.
func leaps(s scenario.Scenario, order string) (list []scenario.Scenario) {
	if len(s.Segments) > 0 {
		return lastSegments(s, order)
	}
	several := len(s.Faults) > 1 && keeps(s) == 0
	large := size(s).Orders > fewOrders
	if len(s.Workload) == 1 || !several && !large {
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
	var first []faults.Fault
	for _, f := range s.Faults {
		first = append(first, plan.AtFirst(f))
	}
	add := func(step scenario.Step, of ...faults.Fault) {
		alone := s
		alone.Workload, alone.Faults = []scenario.Step{step}, of
		list = append(list, alone)
	}
	if several {
		for _, step := range steps {
			for _, f := range first {
				add(step, f)
			}
		}
	}
	if large {
		for _, step := range steps {
			add(step, first...)
		}
	}
	return list
}

// withoutIdleFaults is the scenario of a trial without the faults that found nothing to
// strike there, if there were any: one step where each of them alone would leave another.
func (v Visit) withoutIdleFaults() []scenario.Scenario {
	if len(v.Scenario.Segments) > 0 || v.Fired() {
		return nil
	}
	fired := v.firedFaults()
	s := v.Scenario
	s.Faults = nil
	for i, f := range v.Scenario.Faults {
		if fired[i] {
			s.Faults = append(s.Faults, f)
		}
	}
	return []scenario.Scenario{s}
}

// lastSegments are a chain's segments up to that of the violated order: the last two, the
// last four and so on. What a segment breaks mostly shows in the next.
func lastSegments(s scenario.Scenario, order string) (list []scenario.Scenario) {
	all := s.All()
	end := 1 + slices.IndexFunc(all, func(part scenario.Segment) bool {
		return slices.ContainsFunc(part.Workload, func(step scenario.Step) bool { return step.Has(order) })
	})
	for most := 2; end > 0 && most < 2*end && len(all) > 2; most *= 2 {
		list = append(list, s.Made(all[max(0, end-most):end]))
	}
	return list
}
