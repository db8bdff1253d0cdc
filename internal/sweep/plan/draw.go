package plan

import (
	"fmt"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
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
	placed, _ := of.Orders()
	n := rapid.IntRange(1, max(1, g.exchange.occurrencesPerOrder*len(placed))).Draw(t, "occurrence")
	f := faults.Fault{At: &faults.Point{Link: g.exchange.link, Label: string(g.exchange.label), N: n, Moment: g.moment}, Do: g.faultKind, With: g.with}
	if f.At.Link.Is(faults.Relay) && of.Replicas > 1 {
		f.At.Link.Index = faults.Any
	}
	if g.faultKind == faults.Kill {
		f.Then.Restart = rapid.SampledFrom([]faults.Restart{"", faults.BackendsGone, faults.BackendsLinger}).Draw(t, "restart")
	}
	return f
}
