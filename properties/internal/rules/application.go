package rules

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// expectedEffect is one event and one consumer that must apply it. The rule [AppliedOnce] judges every such pair.
type expectedEffect struct {
	facts    *facts.Facts
	event    facts.LoggedEvent
	consumer string
}

// countEffectsOf returns how often the consumer had applied the event at the end of the trial.
func (a expectedEffect) countEffectsOf(consumer string) int {
	return a.facts.Effects.Count(a.event.EventID, consumer)
}

// outcomeOfMissingEffect returns whether the effect is lost or stuck, or the reason why it may still come. The outcome
// is empty in the history of a release without probes.
func (a expectedEffect) outcomeOfMissingEffect() (outcome history.Delivery, why string) {
	f := a.facts
	loop, isLooping := f.Health.CrashLoop(f.Trial.ProgramWith(a.consumer))
	isLooping = isLooping && a.event.FirstReading.At <= f.History.Drain.At-loop.Duration/2
	switch lossFromQueue := f.Restarts.DescribeLossFromQueue(a.event.EventID, a.consumer); {
	case !f.Log.HasAtEnd(a.event.EventID):
		return "", fmt.Sprintf("the event has disappeared from the %s's log: the %s lost it", a.facts.Noun, a.facts.Noun)
	case lossFromQueue != "":
		return "", a.facts.Noun.The() + " lost the event before the consumer had it"
	case f.Delays.AreProbed() && isLooping:
		return history.Stuck, ""
	case f.Delays.AreProbed():
		return f.Delays.OutcomeOfMissing(outlook.Item{EventID: a.event.EventID, Consumer: a.consumer})
	case isLooping:
		return "", ""
	}
	return "", a.whyEffectMayStillCome()
}

func (a expectedEffect) violation(summary, order string) Violation {
	return Violation{Summary: summary, Order: order, EventID: a.event.EventID, Consumer: a.consumer}
}

func (a expectedEffect) evidenceLines(order string, extra ...*history.Exchange) []string {
	return evidence.Lines(a.facts, order, a.event.EventID, a.evidenceNotes(), extra...)
}

// ackOfLaterMessage returns the consumer's first acknowledgement of a later message, if the consumer never acknowledged the
// event itself. The consumer or the broker may have treated that acknowledgement as covering all earlier messages.
func (a expectedEffect) ackOfLaterMessage() (later []*history.Exchange) {
	entries := a.facts.Log.EntriesWithID(a.event.EventID)
	for _, x := range a.facts.Traffic.Exchanges {
		switch {
		case x.OneWay == nil || x.Kind != label.KindAck || x.OneWay.Wire.Consumer != a.consumer:
		case slices.ContainsFunc(entries, func(e facts.LogEntry) bool { return e.Position == x.OneWay.Wire.Position }):
			return nil
		case later == nil && x.OneWay.Wire.Position > a.event.Position:
			later = append(later, x)
		}
	}
	return later
}

func (a expectedEffect) evidenceNotes() []string {
	f, n := a.facts, a.countEffectsOf(a.consumer)
	notes := []string{fmt.Sprintf("at the end, the applied query returns %d effects of %s for this event", n, a.consumer)}
	footprint := f.Trial.Footprints[a.consumer]
	if call := a.final().MissingCall; call != "" {
		notes[0] = fmt.Sprintf("the destination has not accepted %q for this event", call)
	} else if footprint != "" && n == 0 {
		notes[0] = fmt.Sprintf("the commit log lacks one of these effects for this event: %s", footprint)
	} else if footprint != "" {
		notes[0] = fmt.Sprintf("the commit log has one of these effects %d times for this event: %s", n, footprint)
	}
	for _, other := range f.Trial.Consumers {
		if other != a.consumer && footprint == "" {
			notes = append(notes, fmt.Sprintf("it returns %d effects of %s", a.countEffectsOf(other), other))
		}
	}
	for _, entry := range f.Log.EntriesWithID(a.event.EventID) {
		notes = append(notes, evidence.LogPositionNote("the event", entry))
	}
	if n > 0 {
		return notes
	}
	if times := f.Deliveries.CountWhileHealthy(a.event.EventID, a.consumer); times >= history.MinFailedAttempts {
		notes = append(notes, fmt.Sprintf("%s has received the event %d times since everything became healthy", a.consumer, times))
	}
	notes = slices.Concat(notes, a.stuckConsumerNotes(), f.Health.CrashLoopNotes(f.Trial.ProgramWith(a.consumer)))
	for _, b := range f.History.LatestReading(history.LedgerBroker).Broker {
		notes = append(notes, fmt.Sprintf("the %s holds %d waiting and %d unacknowledged messages for %s", a.facts.Noun, b.Pending, b.Unacked, b.Consumer))
		if b.PassedOver > 0 {
			notes = append(notes, fmt.Sprintf("%s skipped %d messages that its dead process should have consumed: the process had committed no offset, and without one the consumer starts at the newest message (auto.offset.reset=latest, or the same setting of its client)", b.Consumer, b.PassedOver))
		}
	}
	return notes
}

// stuckConsumerNotes returns notes that say at which event a stuck consumer stopped, and what the consumer did next.
func (a expectedEffect) stuckConsumerNotes() []string {
	f := a.facts
	isStuck := f.Deliveries.IsConsumerStuck(a.consumer)
	if f.Delays.AreProbed() {
		isStuck = f.History.Drain.Drain.Stuck > 0
	}
	if !isStuck {
		return nil
	}
	notes := []string{fmt.Sprintf("%s has applied nothing for %v while everything was healthy, and all redelivery timers of the %s have expired",
		a.consumer, f.History.Drain.Drain.Stuck.Round(time.Second), a.facts.Noun)}
	// The harness places a probe's order only after the consumer is stuck, so that order does not show where it stopped.
	deliveries := f.Traffic.Where(func(x *history.Exchange) bool {
		return len(x.CarriedEvents) > 0 && f.Deliveries.MayBeDeliveryTo(x, a.consumer) && !f.History.IsProbeOrder(x.CarriedEvents[0].Order)
	})
	if len(deliveries) == 0 {
		return notes
	}
	last := deliveries[len(deliveries)-1]
	note := fmt.Sprintf("the last delivery to %s was the event of %s, at %s", last.Instance(), last.CarriedEvents[0].Order, evidence.FormatTime(last.Push.At))
	if slices.ContainsFunc(f.History.Probes, func(e *history.Event) bool { return e.Probe.Kind == history.ProbeOrder }) {
		note = "apart from the extra order, " + note
	}
	if times := f.Deliveries.CountWhileHealthy(last.CarriedEvents[0].EventID, a.consumer); times > 1 {
		note += fmt.Sprintf("; that event was delivered %d times in all", times)
	}
	notes = append(notes, note)
	for _, next := range evidence.ExchangesStartingAt(f, last)[1:] {
		notes = append(notes, "then "+evidence.DescribeExchange(next))
	}
	return notes
}

func (a expectedEffect) final() history.Effect {
	return history.FinalEffect(a.facts.History, a.event.EventID, a.consumer)
}

func (a expectedEffect) describeMissing() string {
	if call := a.final().MissingCall; call != "" {
		return fmt.Sprintf("%s never completed %q for %s", a.consumer, call, describeEvent(a.event.OrderToken))
	}
	if instead := a.final().Instead; instead != "" {
		return fmt.Sprintf("%s committed %q, which its effects do not list, and never applied %s", a.consumer, instead, describeEvent(a.event.OrderToken))
	}
	return fmt.Sprintf("%s never applied %s", a.consumer, describeEvent(a.event.OrderToken))
}
