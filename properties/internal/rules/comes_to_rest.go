package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func comesToRest() Rule {
	return Rule{
		Name:                 ComesToRest,
		IsForEachDestination: true,
		IsAlwaysRequired:     true,
		Description: "When everything is healthy, a relay stops publishing an event that has reached the broker. It is a violation if the relay still " +
			"publishes such an event again and again after ten times the delivery deadline, for example because it cannot mark the row. " +
			"A message with a new id counts too, if the request has had its usual number of messages, and one of them differs only in ids and times. Heartbeats, " +
			"different events, and one event that goes to several topics do not count as duplicates. It is also a violation if a consumer gets an event that it has " +
			"applied for so long, and more than 25 times.",
		Judge: judgeComesToRest,
	}
}

func judgeComesToRest(f *facts.Facts) (r Finding) {
	if f.History.Drain == nil {
		return r
	}
	if f.History.Drain.Drain.Restless == "" {
		return judgeRequeues(f, f.History.Drain.Drain.Requeued)
	}
	id, healthySince := f.History.Drain.Drain.Restless, f.Health.LastDisturbanceSeq()
	entries := f.Log.EntriesWithID(id)
	duplicates := republishesOf(f, id, healthySince)
	why := f.Health.WhyWorkMayContinue(f.History.Publisher())
	if why == "" && len(duplicates) < history.MinFailedAttempts {
		why = fmt.Sprintf("it was published only a few times after it reached the %s's log and everything was healthy", f.Noun)
	}
	if why != "" {
		return unknownFinding("an event was still being republished when the wait for the outbox ended, but " + why)
	}
	order, last := entries[0].OrderToken, duplicates[len(duplicates)-1]
	notes := []string{
		evidence.LogPositionNote("the event of "+order, entries[0]),
		fmt.Sprintf("the event was published %d more times while everything was healthy, last at %s", len(duplicates), evidence.FormatTime(last.First.At)),
	}
	summary := "the event of " + order + " has reached " + f.Noun.The() + ", and is still published again and again"
	if !duplicates.Any(func(x *history.Exchange) bool { return x.HasEvent(id) }) {
		summary += " under new ids"
	}
	if final := f.History.FinalReading(history.LedgerPending); final != nil {
		notes = append(notes, fmt.Sprintf("the pending query returns %d at the end", *final.Pending))
	}
	r.addViolation(Violation{Summary: summary, Order: order, EventID: id}, func() []string {
		return evidence.Lines(f, "", "", notes, append(evidence.ExchangesStartingAt(f, duplicates[0]), last)...)
	})
	return r
}

// republishesOf returns the publishes that repeat an event of the log, whatever their ids.
func republishesOf(f *facts.Facts, eventID string, healthySince int) history.Exchanges {
	entries := f.Log.EntriesWithID(eventID)
	if len(entries) == 0 {
		return nil
	}
	var log []history.Message
	for _, e := range f.Log.Entries {
		log = append(log, e.Message)
	}
	isRepeat, since := history.IDsOfRepeats(log, eventID), max(healthySince, entries[0].FirstReading.Seq)
	return f.Traffic.Where(func(x *history.Exchange) bool {
		return x.IsPublish() && x.First.Seq > since && slices.ContainsFunc(x.CarriedEvents, func(c history.Carried) bool { return isRepeat[c.EventID] })
	})
}

func judgeRequeues(f *facts.Facts, eventID string) (r Finding) {
	entries, healthySince := f.Log.EntriesWithID(eventID), f.Health.LastDisturbanceSeq()
	if eventID == "" || len(entries) == 0 {
		return r
	}
	deliveries := f.Traffic.Where(func(x *history.Exchange) bool {
		return x.Push != nil && x.HasEvent(eventID) && x.Push.Seq > healthySince
	})
	// Each copy in the log explains one delivery to each consumer.
	if len(deliveries) < history.MinEndlessDeliveries || len(deliveries) <= len(entries)*len(f.Trial.Consumers) {
		return r
	}
	order, last := entries[0].OrderToken, deliveries[len(deliveries)-1]
	if mayWaitForOwnLock(f, last.Program(), healthySince) {
		return r
	}
	r.addViolation(Violation{Summary: "a consumer gets the event of " + order + " again and again, although no effect is missing", Order: order, EventID: eventID}, func() []string {
		note := fmt.Sprintf("the event was delivered %d times while everything was healthy, last at %s", len(deliveries), evidence.FormatTime(last.First.At))
		return evidence.Lines(f, "", "", []string{note}, deliveries[0], last)
	})
	return r
}

// mayWaitForOwnLock reports whether a fault may have kept the consumer from releasing a lock on the event, which will expire by
// itself. One whose statements fail again and again waits for no such thing.
func mayWaitForOwnLock(f *facts.Facts, program faults.Role, healthySince int) bool {
	failures := f.Traffic.Where(func(x *history.Exchange) bool {
		return x.Program() == program && x.Refused() && x.First.Seq > healthySince
	})
	return len(failures) < history.MinFailedAttempts && slices.ContainsFunc(f.History.FiredFaults, func(e *history.Event) bool {
		return e.Fault.InterruptedServer() != "" || history.GuestsOf(f.Trial).Runs(e.Fault.On, program)
	})
}
