package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func appliedOnce() Rule {
	return Rule{
		Name:                 AppliedOnce,
		IsForEachDestination: true,
		IsAlwaysRequired:     true,
		Description: "Every consumer applies every event of the broker's log exactly once, however often the event was delivered. Events are identified by " +
			"their ids. More than one effect is always a violation. An effect is missing if the consumer has had ten times the delivery deadline, " +
			"and every timer of the broker has ended. It is lost if the consumer applies a newer event, or if the broker holds nothing for the " +
			"consumer and no probe brings it. Otherwise it is stuck, unless a probe brings it. If an order has more event ids than " +
			"without faults, and these events have the same content, then an event was published again under a new id. No consumer can detect such a " +
			"duplicate. If events of different orders share an id, although other ids tell a customer's orders apart, a consumer skips one event as " +
			"a duplicate of the other. An event that never reached the log belongs to no-lost-event, and a ghost needs no effect. If the events end at their destination, " +
			"such as an HTTP endpoint, and the manifest has no consumer, only the ids are judged. If the manifest has state queries, " +
			"they must return the same rows in the end, after the same wait and the same probes. Without a broker, no handler may leave two effects for one order. " +
			"A consumer's call or mail is due at least once. No effect is due for an event that the consumer has parked, after a fault, in a queue of limits.dead-letters. " +
			"A route's request is a delivery too. If it carries a key, all its copies together have each effect once, and its retry finishes the work.",
		Judge: judgeAppliedOnce,
	}
}

const idsTellNoEventsApart = "events of different orders have the same id: the manifest's id rule does not tell events apart"

func judgeAppliedOnce(f *facts.Facts) (r Finding) {
	if f.Whole.Resent() != nil {
		return judgeResentOnce(f)
	}
	if f.Trial.HasHandlers() {
		r = judgeRepeatedEffects(f)
		r.judgeState(f)
		return r
	}
	if len(f.Trial.Consumers) == 0 && f.Trial.StateKeeper == "" && !f.Trial.EndsAtDestination() {
		r.addUnknownReason("the target names no consumer, so no effect can be judged")
	}
	for _, entry := range f.Log.EntriesWithID("") {
		if entry.Unread != "" {
			r.addUnknownReason(f.Noun.LogHolds() + " messages that the manifest's event rules cannot read")
		} else {
			r.addUnknownReason(f.Noun.LogHolds() + " events in which the manifest's id rule finds no id")
		}
	}
	whyDoubtfulByProgram, areOrdersToldApart := r.checkAppliedLedger(f), idsTellOrdersApart(f)
	for _, event := range f.Log.Events() {
		if slices.ContainsFunc(event.Orders, f.History.IsProbeOrder) {
			// The scenario does not have the order of a probe, so its effects are not judged.
			if event.Orders = slices.DeleteFunc(slices.Clone(event.Orders), f.History.IsProbeOrder); len(event.Orders) == 0 {
				continue
			}
		}
		if slices.ContainsFunc(event.Orders, f.History.IsUndone) {
			continue // the failover has taken the effects away too, after the consumers had acknowledged the event
		}
		if f.Trial.EndsAtDestination() {
			r.judgeIDsAlone(f, event, areOrdersToldApart)
		}
		for _, consumer := range f.Trial.Consumers {
			if a := (expectedEffect{f, event, consumer}); len(event.Orders) > 1 {
				r.judgeEventIDSharedByOrders(a, areOrdersToldApart)
			} else {
				r.judgeEffects(a, whyDoubtfulByProgram[f.Trial.ProgramWith(consumer)])
			}
		}
	}
	r.judgeRepublishedWithNewID(f)
	r.judgeState(f)
	return r
}

// checkAppliedLedger makes the verdict unknown if an effect belongs to no known consumer or event. It returns the
// reasons to suspect that a program's applied query misses effects. One program's effects say nothing of another's query.
func (r *Finding) checkAppliedLedger(f *facts.Facts) (whyByProgram map[faults.Role]string) {
	const unknownEffects = "the applied query returns effects of unknown events or consumers"
	why, hasEffects := "", map[faults.Role]bool{}
	for _, effect := range f.History.FinalReading(history.LedgerApplied).Applied {
		if effect.Count > 0 {
			hasEffects[f.Trial.ProgramWith(effect.Consumer)] = true
		}
		if !slices.Contains(f.Trial.Consumers, effect.Consumer) {
			r.addUnknownReason(fmt.Sprintf("the applied query returns the consumer %q, which the manifest does not list", effect.Consumer))
			why = unknownEffects
		}
		if (effect.EventID == "" || len(f.Log.EntriesWithID(effect.EventID)) == 0) && !f.Log.HasLostMessages && !wasGivenToReceiver(f, effect.EventID) {
			mismatch := fmt.Sprintf("the applied query returns event ids that are not in the %s's log: the manifest's id rule and its applied query do not agree", f.Noun)
			if f.Log.IgnoredMessageCount > 0 {
				mismatch += ", or the query must exclude the effects of the messages that event.when excludes"
			}
			r.addUnknownReason(mismatch)
			why = unknownEffects
		}
	}
	whyByProgram = map[faults.Role]string{}
	for _, program := range f.Trial.ConsumerPrograms() {
		switch {
		case hasEffects[program] || f.Trial.Baseline != nil || !f.Deliveries.MayHaveHiddenEffects(program):
			whyByProgram[program] = why
		case program == faults.Consumer:
			whyByProgram[program] = "no consumer applied anything: the applied query may look in the wrong place"
		default:
			whyByProgram[program] = fmt.Sprintf("%s.applied returned no effect at all: it may look in the wrong place", program)
		}
	}
	return whyByProgram
}

// judgeEffects judges how often a consumer applied an event.
func (r *Finding) judgeEffects(a expectedEffect, whyLedgerIsDoubtful string) {
	event, n, forced := describeEvent(a.event.OrderToken), a.countEffectsOf(a.consumer), whyRedeliveryWasEarly(a.facts)
	v := a.violation(fmt.Sprintf("%s applied %s more than once", a.consumer, event), a.event.OrderToken)
	switch {
	case n == 1, n == 0 && (wasReleasedTooLate(a.facts, a.event) || !a.facts.Trial.Applies(a.consumer, a.event.Type)):
		return
	case a.facts.Parking.Accepts(a.deadLetterQueues()...), n == 0 && isGhost(a.facts, a.event):
		return
	case n > 1:
		if reverted := a.final().Reverted; reverted != "" {
			v.Summary += fmt.Sprintf(", and the duplicate undid %q of a newer event", reverted)
		} else if repeated := a.final().Repeated; repeated != "" {
			v.Summary += fmt.Sprintf(", and repeated %q", repeated)
		}
		if forced != "" {
			r.addUnknownReason(v.Summary + ", but " + forced)
			return
		}
	default:
		outcome, why := a.outcomeOfMissingEffect()
		if why = cmp.Or(whyLedgerIsDoubtful, a.whyMayBeIgnored(), forced, why); why != "" {
			r.addUnknownReason(fmt.Sprintf("%s has not applied %s, but %s", a.consumer, event, why))
			return
		}
		v.Summary, v.Outcome = a.describeMissing(), outcome
		if queues := a.deadLetterQueues(); len(queues) > 0 {
			v.Summary += ", which is parked in the dead-letter queue " + strings.Join(queues, " or ")
		}
	}
	r.addViolation(v, func() []string { return a.evidenceLines(a.event.OrderToken, a.ackOfLaterMessage()...) })
}

// whyMayBeIgnored returns a reason if the consumer may have no use for the events of this operation. Without any fault, it has
// applied none of them, and the manifest does not say which it needs.
func (a expectedEffect) whyMayBeIgnored() string {
	f, operation := a.facts, a.facts.History.OperationOf(a.event.OrderToken)
	if operation == nil || len(f.Trial.Faults) > 0 || f.Trial.EventsByConsumer[a.consumer] != nil {
		return ""
	}
	for _, other := range f.Log.Events() {
		if o := f.History.OperationOf(other.OrderToken); o != nil && o.Name == operation.Name && other.Type == a.event.Type && (expectedEffect{f, other, a.consumer}).countEffectsOf(a.consumer) > 0 {
			return ""
		}
	}
	return fmt.Sprintf("it may ignore such events: list the types that it applies under %s.events, as {%s: [...]}", f.Trial.ProgramWith(a.consumer), a.consumer)
}

func describeEvent(order string) string {
	if order == "" {
		return "an event whose order could not be read"
	}
	return "the event of " + order
}

// whyRedeliveryWasEarly returns a reason if the harness forced a redelivery before the consumer's acknowledgement
// timeout. The consumer's behavior after such a redelivery proves no bug. A correct consumer may rely on that
// timeout, for example to be sure that its own lock on the event has expired.
func whyRedeliveryWasEarly(f *facts.Facts) string {
	if drain := f.History.Drain; drain != nil && drain.Drain.Hastened != 0 {
		return fmt.Sprintf("the harness forced a redelivery before the consumer's acknowledgement timeout of %v", drain.Drain.Hastened)
	}
	return ""
}

// judgeEventIDSharedByOrders judges events of different orders that have the same id. If a consumer has too few effects, it
// treated one event as a duplicate of another. That is a bug in the target if other orders do get different ids.
// Otherwise the manifest's event.id rule may be wrong.
func (r *Finding) judgeEventIDSharedByOrders(a expectedEffect, areOrdersToldApart bool) {
	n, orders := a.countEffectsOf(a.consumer), strings.Join(a.event.Orders, " and ")
	if n >= len(a.event.Orders) || !areOrdersToldApart {
		r.addUnknownReason(idsTellNoEventsApart)
	} else if _, why := a.outcomeOfMissingEffect(); why != "" {
		r.addUnknownReason(fmt.Sprintf("%s has applied %d of the events of %s, which have the same id, but %s", a.consumer, n, orders, why))
	} else {
		summary := fmt.Sprintf("the events of %s have the same id, and %s skipped one as a duplicate of the other", orders, a.consumer)
		order := a.event.Orders[len(a.event.Orders)-1]
		v := a.violation(summary, order)
		v.Outcome = lostIfProbed(a.facts)
		r.addViolation(v, func() []string { return a.evidenceLines(order) })
	}
}

// idsTellOrdersApart reports whether the event ids identify single events, and not something that orders share,
// such as a customer. The result is true if all orders had different ids in the fault-free run. It is also true if
// two orders of one customer have different ids in this trial.
func idsTellOrdersApart(f *facts.Facts) bool {
	firstOfCustomer := map[string]facts.LogEntry{}
	for _, entry := range f.Log.Entries {
		call := f.History.Call(entry.OrderToken)
		if call == nil {
			continue
		}
		if first, seen := firstOfCustomer[call.Call.Customer]; !seen {
			firstOfCustomer[call.Call.Customer] = entry
		} else if first.OrderToken != entry.OrderToken && first.EventID != entry.EventID {
			return true
		}
	}
	return f.Trial.Baseline != nil && f.Trial.Baseline.Apart
}

// judgeRepublishedWithNewID finds the orders whose events were published again under a new id.
func (r *Finding) judgeRepublishedWithNewID(f *facts.Facts) {
	if f.Trial.Baseline == nil {
		return
	}
	for _, order := range f.Orders.All {
		usual, rows := f.Trial.Baseline.Events[order], f.Orders.CountFinalRows(order)
		ids, entries := f.Log.CountEventIDs(order), f.Log.EntriesByOrder[order]
		if usual == 0 || f.History.IsUndone(order) || ids <= usual {
			continue
		}
		if rows <= 1 && contentsDiffer(entries) && !r.judgeDifferentContents(f, order) {
			continue
		}
		notes := []string{fmt.Sprintf("the log holds %d event ids of %s; without faults it holds %d", ids, order, usual)}
		for _, entry := range entries {
			notes = append(notes, fmt.Sprintf("position %d has the id %s", entry.Position, entry.EventID))
		}
		summary := "the event of " + order + " was published again under another id, so no consumer can detect the duplicate"
		if rows > 1 {
			summary = fmt.Sprintf("%s was requested once and committed %d times, each time with an event, so no consumer can detect the duplicate", order, rows)
			notes = append(notes, fmt.Sprintf("the committed query returns %d rows of %s at the end", rows, order))
		}
		r.addViolation(Violation{Summary: summary, Order: order}, func() []string {
			return evidence.Lines(f, order, "", notes)
		})
	}
}

// contentsDiffer reports whether all events with different ids also have different contents. Such events are not
// duplicates. For example, an outbox may keep only the newest state of an order, and publish each state that the
// relay sees.
func contentsDiffer(entries []facts.LogEntry) bool {
	idByContent := map[string]string{}
	for _, entry := range entries {
		if entry.EventID == "" {
			continue
		}
		if id, seen := idByContent[entry.Content]; entry.Content == "" || seen && id != entry.EventID {
			return false
		}
		idByContent[entry.Content] = entry.EventID
	}
	return true
}
