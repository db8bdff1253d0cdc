package rules

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// wasGivenToReceiver reports whether the destination has called the consumer with the event. The consumer may then have
// applied it, although its answer was lost and the event never joined the log.
func wasGivenToReceiver(f *facts.Facts, eventID string) bool {
	return f.Trial.CallsConsumer() && slices.ContainsFunc(f.Traffic.CarriersOfEvent(eventID), func(x *history.Exchange) bool { return x.Push != nil })
}

// wasAppliedWithoutAnswer reports whether every consumer has applied the order's only event, and has not been seen to
// refuse it afterwards. Nothing is lost then, although the log lacks the event.
func wasAppliedWithoutAnswer(f *facts.Facts, order string) bool {
	if !f.Trial.CallsConsumer() || len(f.Trial.Consumers) == 0 || f.Trial.Baseline != nil && f.Trial.Baseline.Each > 1 ||
		f.History.OperationOf(order) != nil && len(f.History.OperationOf(order).Events) > 1 ||
		slices.ContainsFunc(f.History.Probes, func(e *history.Event) bool { return e.Probe.WithConsumer }) {
		return false
	}
	return slices.ContainsFunc(f.Traffic.PublishesOf(order), func(x *history.Exchange) bool {
		return slices.ContainsFunc(x.CarriedEvents, func(event history.Carried) bool {
			return event.Order == order && !slices.ContainsFunc(f.Trial.Consumers, func(name string) bool { return f.Effects.Count(event.EventID, name) != 1 })
		})
	})
}
