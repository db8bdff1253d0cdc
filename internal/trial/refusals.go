package trial

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/targets"
)

// withDefaultRefusalTimes returns a copy of the scenario in which each refusal that must end has a duration.
func withDefaultRefusalTimes(s scenario.Scenario, t targets.Target, broker brokers.Descriptor) scenario.Scenario {
	complete := func(list []faults.Fault) []faults.Fault {
		list = slices.Clone(list)
		for i, f := range list {
			list[i] = DestinationOf(f, t, broker).WithDefaultTime(f)
		}
		return list
	}
	s.Faults, s.Segments = complete(s.Faults), slices.Clone(s.Segments)
	for i := range s.Segments {
		s.Segments[i].Faults = complete(s.Segments[i].Faults)
	}
	return s
}

func poisonOrderSet(s scenario.Scenario) map[string]bool {
	isPoison := map[string]bool{}
	for _, order := range s.PoisonOrders() {
		isPoison[order] = true
	}
	return isPoison
}

// recordUnrefusedPoison records a problem if the event of a poison order went to the broker. Call it after the
// ledgers have been read, because only then is the order of every event known.
func (t *trial) recordUnrefusedPoison() {
	isPoison, broker := poisonOrderSet(t.scenario), t.launcher.Stack.Broker.Descriptor()
	if len(isPoison) == 0 {
		return
	}
	for _, e := range history.At(t.recorder.History(), faults.Broker) {
		w := e.Wire
		if w == nil || w.What != history.WireRequest && w.What != history.WireOneWay || !label.KindOf(w.Label).IsPublish() || w.RefusedWith != "" {
			continue
		}
		for _, event := range w.Carried() {
			order := t.ledgers.OrderToken(event.Order)
			if !isPoison[order] {
				continue
			}
			why := "the message names the order only by the id of its row"
			if err := broker.CheckRefusable(broker.PoisonRefusal, w.Answers); err != nil {
				why = err.Error()
			}
			t.recorder.AddProblem(fmt.Sprintf("the event of the poison order %s could not be refused: %s", order, why))
			return
		}
	}
}
