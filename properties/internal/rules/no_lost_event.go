package rules

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func noLostEvent() Rule {
	return Rule{
		Name:                 NoLostEvent,
		IsForEachDestination: true,
		IsAlwaysRequired:     true,
		Description: "Every committed order has at least one event in the broker's log. If every order has the same number of events without faults, an order " +
			"needs all events that come from its one commit, or else one event for each of its outbox rows. An order counts as committed if any " +
			"reading of the trial finds its row, and as published if any reading of the log finds its event. An event that is missing after ten " +
			"times the delivery deadline, with every fault healed, is lost if a newer event passes it, or if nothing is pending and no probe " +
			"brings it. It is stuck if it is still pending and no probe brings it, or if the relay is in a crash loop. If the broker acknowledged " +
			"an event and no longer holds it, the broker lost it, and the verdict is unknown. If the broker dropped an event as a duplicate " +
			"because two events had the same id or sequence number, the target lost it. The event of a poison order is not due, and " +
			"neither is a later event of the same customer. Nor is an event that the query limits.gives-up shows after an attempt has failed. " +
			"An operation that has committed needs each of its events, unless a later one has overwritten its outbox row with an event of the same type. " +
			"An event that the publisher drops after a later operation, such as a cancellation, belongs to every-change-has-event. " +
			"Without a broker, every handler needs an effect for every committed order.",
		Judge: JudgeLostEvents,
	}
}

// JudgeLostEvents judges the property [NoLostEvent].
func JudgeLostEvents(f *facts.Facts) (r Finding) {
	if f.Trial.HasHandlers() {
		return judgeMissingEffects(f)
	}
	whyEventsMayCome := sync.OnceValue(func() string { return whyEventMayStillCome(f) }) // it walks the history
	for _, order := range f.Orders.All {
		if !f.Orders.IsCommitted(order) || f.History.IsProbeOrder(order) || f.History.Excuses.Cover(order) || f.IsGivenUp[order] {
			continue
		}
		missing, expected := f.ExpectedEvents.CountMissing(order)
		found, operation := len(f.Log.EntriesByOrder[order]), f.History.OperationOf(order)
		if operation != nil {
			missing, expected = len(f.Operations.MissingEvents(order)), len(operation.Events)
		}
		if (found > 0 || operation != nil) && missing == 0 {
			r.judgeDroppedAsDuplicate(f, order)
			continue
		}
		if wasAppliedWithoutAnswer(f, order) || f.Operations.TakenBackBy(order) != "" {
			continue
		}
		outcome, why := outcomeOfMissingEvent(f, order, whyEventsMayCome)
		if why = cmp.Or(whyNotLostByTarget(f, order), whyTypesMayBeWrong(f, order), why); why != "" {
			r.addUnknownReason(fmt.Sprintf("the event of %s is missing, but %s", order, why))
			continue
		}
		summary := order + " was committed and " + f.Noun.NeverGotEvent()
		notes := []string{evidence.CommittedNote(f, order), evidence.FinalLogNote(f)}
		if found > 0 {
			summary = fmt.Sprintf("%s was committed and %d of its %d events never reached the %s's log", order, missing, expected, f.Noun)
		}
		if found > 0 && operation == nil {
			notes = append(notes, fmt.Sprintf("the log holds %d event ids of %s; without faults it holds %d of every order; if one event may replace another, use event.when to select the required ones",
				expected-missing, order, f.Trial.Baseline.Each))
		}
		r.addViolation(Violation{Summary: summary + describeMissingTypes(f, order), Order: order, Outcome: outcome}, func() []string {
			return evidence.Lines(f, order, "", append(notes, publishNotes(f, order)...), evidence.ExchangesRacingWithCommit(f, order)...)
		})
	}
	return r
}

// judgeDroppedAsDuplicate checks whether the broker dropped one event of the order as a duplicate of another event
// of the same order.
func (r *Finding) judgeDroppedAsDuplicate(f *facts.Facts, order string) {
	dropped, kept := f.Publishes.DroppedAsDuplicate(order)
	if dropped == nil || f.Log.WhyEventMayBeHidden(order) != "" || f.Log.HasLostMessages {
		return
	}
	cause := "the relay gives both events the same deduplication id"
	if dropped.BrokerMessageID() != "" {
		cause = facts.SameDeduplicationKeyReason
	}
	summary := order + " was committed, and " + f.Noun.The() + " dropped one of its events as a duplicate of another"
	r.addViolation(Violation{Summary: summary, Order: order, Outcome: lostIfProbed(f)}, func() []string {
		return evidence.Lines(f, order, "", []string{
			evidence.CommittedNote(f, order), evidence.FinalLogNote(f),
			fmt.Sprintf("the %s acknowledged %s with the position of %s, which has another event id: %s", f.Noun, dropped.Name(), kept.Name(), cause),
		})
	})
}

// lostIfProbed returns the outcome of an event or an effect that was dropped as a duplicate. Histories of the first
// releases have no outcomes.
func lostIfProbed(f *facts.Facts) history.Delivery {
	if f.Delays.AreProbed() {
		return history.Lost
	}
	return ""
}

// whyNotLostByTarget says why the broker or the harness may be the reason that an event is missing.
func whyNotLostByTarget(f *facts.Facts, order string) string {
	if why := cmp.Or(f.WhyNeverReached(), f.Log.WhyEventMayBeHidden(order), f.Log.WhyIncomplete()); why != "" {
		return why
	}
	switch lostByBroker, deletion := f.Publishes.LostByBroker(order), f.Traffic.FirstDeleteRequest(); {
	case lostByBroker && deletion != "":
		return f.Noun.The() + " acknowledged it and does not hold it, and the target's request " + deletion + " may have deleted it"
	case lostByBroker:
		return fmt.Sprintf("the %s acknowledged it and does not hold it: the %s lost it", f.Noun, f.Noun)
	}
	if why := f.Traffic.WhyUnreadable("", faults.Broker); why != "" {
		return why + ", so " + f.Noun.The() + " may have acknowledged it"
	}
	return ""
}

// outcomeOfMissingEvent returns whether the order's event is lost or stuck, or the reason why it may still come. The
// outcome is empty in the history of a release without probes.
func outcomeOfMissingEvent(f *facts.Facts, order string, whyEventsMayCome func() string) (outcome history.Delivery, why string) {
	_, isLooping := f.Health.CrashLoop(f.History.Publisher())
	if !isLooping && f.Trial.CallsConsumer() {
		_, isLooping = f.Health.CrashLoop(faults.Consumer)
	}
	outcome, why = f.Delays.OutcomeOfMissing(outlook.Item{Order: order})
	switch pending := f.History.LatestReading(history.LedgerPending).Pending; {
	case f.Delays.AreProbed() && (why == "" || !isLooping):
		return outcome, why
	case f.Delays.AreProbed() && pending != nil && *pending == 0:
		outcome = history.Lost
	case f.Delays.AreProbed():
		outcome = history.Stuck
	case !isLooping && whyEventsMayCome() != "":
		return "", whyEventsMayCome()
	}
	return outcome, whyCommittedTooLate(f, order)
}

// These texts explain why the harness's wait is not enough to report a violation. The rule [WALIsBounded] uses
// them too.
const (
	noDeadlineReason   = "the target's delivery deadline has no time limit"
	waitTooShortReason = "less than ten times the delivery deadline had passed"
)

// publishNotes returns notes that say what happened to the order's publishes, or that the order was never
// published.
func publishNotes(f *facts.Facts, order string) []string {
	notes := slices.Concat(f.Publishes.NotStoredNotes(order), f.Health.CrashLoopNotes(f.History.Publisher()), whyNotGivenUpNotes(f, order))
	if f.Trial.CallsConsumer() {
		notes = append(notes, f.Health.CrashLoopNotes(faults.Consumer)...)
	}
	if f.Log.UnroutableCountByOrder[order] > 0 {
		notes = append(notes, f.Noun.The()+" accepted an event of "+order+" and had no queue for it: "+f.Noun.The()+" confirms such a message and discards it")
	}
	if len(f.Traffic.PublishesOf(order)) == 0 {
		note := "no publish of " + order + " was seen on any link"
		if f.Log.IgnoredMessageCount > 0 { // a message that the manifest's event.when filter excludes may also name the order
			note += ", not counting the messages that event.when excludes"
		}
		notes = append(notes, note)
	}
	return notes
}
