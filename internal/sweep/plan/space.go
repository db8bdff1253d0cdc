package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// ScenarioSpace generates random scenarios. It knows the exchanges of the recorded runs, and how long those runs took.
type ScenarioSpace struct {
	targetShape      TargetShape
	maxRelays        int
	exchanges        []exchangeKind
	workloadDuration time.Duration // from the first order to the last network message
	faultKinds       []faults.Kind
	// refusable lists the exchanges that have refusals.
	refusable []exchangeKind
	// templates lists every fault template once. untestedTemplates lists the templates that the sweep has not
	// tested.
	templates, untestedTemplates []faultTemplate
	unrankedFaultPlaces          uniformSpace
}

// exchangeKind describes an exchange of the recorded runs, without its occurrence number.
type exchangeKind struct {
	link    faults.Link
	label   label.Label
	moments []faults.Moment
	// refusals are the errors with which a server may answer the request.
	refusals []faults.Refusal
	// occurrencesPerOrder is how often the exchange happens per placed order, rounded up. It is the maximum over
	// all recorded runs.
	occurrencesPerOrder int
}

// NewSpace learns from the recorded runs where a fault can fire. A random scenario starts at most maxRelays
// relays. The argument kinds lists the wanted kinds of fault, and nil means [DefaultFaults]. Only the kinds whose
// [faults.Traits] have the flag Random are used. Holds are excluded, because a random hold has no point to wait
// for. The other excluded kinds take several seconds per fault.
func NewSpace(shape TargetShape, recordings []Recording, maxRelays int, kinds []faults.Kind) ScenarioSpace {
	if kinds == nil {
		kinds = DefaultFaults()
	}
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k faults.Kind) bool { return !k.Traits().Random })
	s := ScenarioSpace{targetShape: shape, maxRelays: max(1, maxRelays), faultKinds: kinds, unrankedFaultPlaces: newUniformSpace(recordings)}
	indexOfKind := map[string]int{}
	for _, rec := range recordings {
		t := history.ReadTraffic(rec.History)
		orders := max(1, countCommittingCalls(rec.Run.Scenario))
		for _, e := range rec.History {
			if e.Wire != nil {
				s.workloadDuration = max(s.workloadDuration, e.At-workloadStart(t.View))
			}
		}
		for _, e := range t.Completed {
			link, occurrence := e.Link, e.N
			if e.Link.Is(faults.Relay) { // with several relays, a fault hits the first relay that makes the exchange
				link.Index, occurrence = 0, e.NInRole
			}
			if link.Index > 0 || e.IsRepeatedIdle() { // not every scenario has a second app
				continue
			}
			key := fmt.Sprint(link, e.Label, e.Moments())
			if _, known := indexOfKind[key]; !known {
				indexOfKind[key] = len(s.exchanges)
				s.exchanges = append(s.exchanges, exchangeKind{link: link, label: e.Label, moments: e.Moments(), refusals: refusalsOf(t, e, shape.Broker)})
			}
			kind := &s.exchanges[indexOfKind[key]]
			kind.occurrencesPerOrder = max(kind.occurrencesPerOrder, (occurrence+orders-1)/orders)
		}
	}
	s.refusable = slices.DeleteFunc(slices.Clone(s.exchanges), func(e exchangeKind) bool { return len(e.refusals) == 0 })
	if len(s.refusable) == 0 {
		s.faultKinds = withoutRefusals(kinds)
	}
	s.templates = s.listTemplates()
	s.untestedTemplates = s.templates
	return s
}

func withoutRefusals(kinds []faults.Kind) []faults.Kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k faults.Kind) bool { return k.Traits().NeedsRefusal })
}

// workloadStart returns the time of the first call to the app. A fault that fires at a fixed time measures its
// delay from that call.
func workloadStart(v *history.View) time.Duration {
	if len(v.Calls) == 0 {
		return 0
	}
	return v.Calls[0].At
}

// Empty reports whether the space has no exchanges or no kinds of fault, and so cannot generate a scenario.
func (s ScenarioSpace) Empty() bool { return len(s.exchanges) == 0 || len(s.faultKinds) == 0 }

// Draw returns random scenario number i for a seed. The same space, seed and number always give the same scenario.
func (s ScenarioSpace) Draw(seed uint64, i int) scenario.Scenario {
	return s.scenarioGenerator(s.templateForScenario(seed, i)).Example(int((seed + uint64(i)*0x9e3779b97f4a7c15) >> 1))
}
