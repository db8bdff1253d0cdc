package plan

import (
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// scenarioGenerator returns a generator of random scenarios. If the argument first is not nil, it is the template
// for the first fault of each scenario.
func (s ScenarioSpace) scenarioGenerator(first *faultTemplate) *rapid.Generator[scenario.Scenario] {
	minRelays := 1
	if s.targetShape.IsPartitioned {
		minRelays = s.maxRelays
	}
	return rapid.Custom(func(t *rapid.T) scenario.Scenario {
		out := scenario.Scenario{Target: s.targetShape.Target, Replicas: rapid.IntRange(minRelays, s.maxRelays).Draw(t, "replicas")}
		if rapid.Bool().Draw(t, "batch") {
			out.Pace = scenario.Batch
		}
		orders := 0
		newOrder := func() scenario.Order {
			orders++
			return scenario.Order{Order: fmt.Sprintf("o%d", orders), Customer: fmt.Sprintf("c%d", rapid.IntRange(1, 2).Draw(t, "customer"))}
		}
		for range rapid.IntRange(1, 4).Draw(t, "steps") {
			out.Workload = append(out.Workload, s.randomWorkloadStep(t, newOrder))
		}
		if len(s.targetShape.Operations) > 0 {
			out.Workload = s.withRandomOperations(t, out.Workload, newOrder)
		}
		for i := range rapid.IntRange(1, 3).Draw(t, "faults") {
			if i == 0 && first != nil {
				out.Faults = append(out.Faults, randomFaultFromTemplate(t, *first, out))
			} else {
				out.Faults = append(out.Faults, s.randomFault(t, out))
			}
		}
		for i, f := range out.Faults {
			out.Faults[i] = brokers.Of(s.targetShape.Broker).WithDefaultTime(f)
		}
		return out
	})
}

func (s ScenarioSpace) randomWorkloadStep(t *rapid.T, newOrder func() scenario.Order) scenario.Step {
	choice, o := rapid.IntRange(0, 5).Draw(t, "step"), newOrder()
	switch {
	case choice == 0 && s.targetShape.CanRollBackOrders:
		return scenario.Step{Abort: &o}
	case choice == 1 && s.targetShape.CanRunTwoApps:
		return scenario.Step{Overlap: []scenario.Order{o, newOrder()}, Crossed: rapid.Bool().Draw(t, "crossed")}
	}
	return scenario.Step{Place: &o}
}

// randomFault returns a random fault, which fires either at a random exchange or at a random time.
func (s ScenarioSpace) randomFault(t *rapid.T, of scenario.Scenario) faults.Fault {
	do := rapid.SampledFrom(s.faultKinds).Draw(t, "do")
	if do.Traits().NeedsRefusal {
		e := rapid.SampledFrom(s.refusable).Draw(t, "exchange")
		return randomFaultFromTemplate(t, faultTemplate{exchange: e, moment: faults.Before, faultKind: do, with: rapid.SampledFrom(e.refusals).Draw(t, "with")}, of)
	}
	e := rapid.SampledFrom(s.exchanges).Draw(t, "exchange")
	if rapid.IntRange(0, 3).Draw(t, "trigger") > 0 {
		return randomFaultFromTemplate(t, faultTemplate{exchange: e, moment: rapid.SampledFrom(e.moments).Draw(t, "moment"), faultKind: do}, of)
	}
	f := faults.Fault{Do: do, On: e.link}
	f.Clock = time.Duration(rapid.Int64Range(0, int64(s.workloadDuration)).Draw(t, "clock")).Round(time.Microsecond)
	if e.link.Is(faults.Relay) {
		f.On.Index = rapid.IntRange(0, of.Replicas-1).Draw(t, "instance")
	}
	if do.Traits().ActsOn == faults.AProcess {
		f.On.Server = ""
	}
	return f
}

// randomFaultFromTemplate returns a random fault that matches the template g. It chooses an occurrence number that the
// scenario's orders are likely to reach.
func randomFaultFromTemplate(t *rapid.T, g faultTemplate, of scenario.Scenario) faults.Fault {
	n := rapid.IntRange(1, max(1, g.exchange.occurrencesPerOrder*countCommittingCalls(of))).Draw(t, "occurrence")
	f := faults.Fault{At: &faults.Point{Link: g.exchange.link, Label: string(g.exchange.label), N: n, Moment: g.moment}, Do: g.faultKind, With: g.with}
	if f.At.Link.Is(faults.Relay) && of.Replicas > 1 {
		f.At.Link.Index = faults.Any
	}
	if g.faultKind == faults.Kill {
		f.Then.Restart = rapid.SampledFrom([]faults.Restart{"", faults.BackendsGone, faults.BackendsLinger}).Draw(t, "restart")
	}
	return f
}

// withRandomOperations appends the operations of one or two more orders. Each order gets the steps that one operation needs,
// and then any operations, which the app may refuse, alone or in a race.
func (s ScenarioSpace) withRandomOperations(t *rapid.T, steps []scenario.Step, newOrder func() scenario.Order) []scenario.Step {
	shape := s.targetShape
	var names []string
	for _, o := range shape.Operations {
		if len(o.Before) > 0 {
			names = append(names, o.Name)
		}
	}
	for range rapid.IntRange(1, 2).Draw(t, "orders with operations") {
		o := newOrder()
		path := rapid.SampledFrom(shape.Operations).Draw(t, "operation").allSteps()
		// A client retries the creation only before it does anything else. After a deletion, that request would create a new order.
		if shape.CanRepeatCreation && rapid.Bool().Draw(t, "retries the creation") {
			path = slices.Insert(path, 1, history.OpPlace)
		}
		steps = append(steps, stepsOn(o, path)...)
		if len(names) == 0 {
			continue
		}
		if rapid.Bool().Draw(t, "leaves the last step out") && steps[len(steps)-1].Do != nil {
			steps = steps[:len(steps)-1]
		}
		for range rapid.IntRange(0, 3).Draw(t, "further operations") {
			step := stepDoing(rapid.SampledFrom(names).Draw(t, "operation"), o.Order)
			if shape.CanRunTwoApps && rapid.IntRange(0, 2).Draw(t, "race") == 0 {
				rival := stepDoing(rapid.SampledFrom(names).Draw(t, "rival"), o.Order)
				step = scenario.Step{Race: []scenario.Step{step, rival}, Hold: rapid.SampledFrom([]scenario.RacePoint{scenario.BeforeWrite, scenario.BeforeCommit}).Draw(t, "hold")}
			}
			steps = append(steps, step)
		}
	}
	return steps
}

// countCommittingCalls estimates how many of the scenario's calls commit. The app may refuse an operation, so only the first
// one on each order counts.
func countCommittingCalls(s scenario.Scenario) int {
	placed, _ := s.Orders()
	hasOperation := map[string]bool{}
	for _, segment := range s.All() {
		for _, step := range segment.Workload {
			if step.Do != nil {
				hasOperation[step.Subject()] = true
			}
		}
	}
	return len(placed) + len(hasOperation)
}
