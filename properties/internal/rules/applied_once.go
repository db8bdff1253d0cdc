package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func appliedOnce() Rule {
	return Rule{
		Name:   AppliedOnce,
		Always: true,
		About: "Every consumer applies every event of the log exactly once, however often the event was delivered; events are " +
			"told apart by their ids. More than one effect is always a violation. No effect is one only when the broker " +
			"holds nothing more for the consumer, neither waiting nor unacknowledged, and the consumer had its grace, or when it " +
			"has applied nothing, alive or in a crash loop, for longer than ten times the promised drain and every timer of the broker. An order " +
			"that has more event ids than in a run of the same workload without faults, for events that say the same, was published again under a new id: no " +
			"consumer can know such a repeat. Where events of different orders have one id, though the ids of other events tell a customer's " +
			"orders apart, a consumer takes one for a repeat of the other. An event that never reached the log belongs to no-lost-event.",
		Judge: judgeAppliedOnce,
	}
}

func judgeAppliedOnce(f *facts.Facts) (r Finding) {
	if len(f.Trial.Consumers) == 0 {
		r.unknown("the target names no consumer, so no effect can be judged")
	}
	for _, entry := range f.Log.WithID("") {
		if entry.Unread != "" {
			r.unknown("the log holds messages that the manifest's event rules cannot read")
		} else {
			r.unknown("the log holds events without an id: the manifest's id rule does not find it")
		}
	}
	whyLedgerIsDoubtful := r.checkAppliedLedger(f)
	for _, event := range f.Log.Events() {
		for _, consumer := range f.Trial.Consumers {
			if a := (application{f, event, consumer}); len(event.Orders) > 1 {
				r.judgeSharedID(a)
			} else {
				r.judgeEffects(a, whyLedgerIsDoubtful)
			}
		}
	}
	r.judgeNewIDs(f)
	return r
}

// checkAppliedLedger notes the effects that belong to no known consumer or event. It returns the
// reason why a missing effect may be a mistake of the applied query, or "".
func (r *Finding) checkAppliedLedger(f *facts.Facts) (why string) {
	const unknownEffects = "the applied ledger holds effects that belong to no known event and consumer"
	total := 0
	for _, effect := range f.History.Final(history.LedgerApplied).Applied {
		total += effect.Count
		if !slices.Contains(f.Trial.Consumers, effect.Consumer) {
			r.unknown(fmt.Sprintf("the applied ledger names the consumer %q, which the manifest does not", effect.Consumer))
			why = unknownEffects
		}
		if (effect.EventID == "" || len(f.Log.WithID(effect.EventID)) == 0) && !f.Log.LostMessages {
			mismatch := "the applied ledger holds event ids that are not in the log: the manifest's id rule and its applied query do not agree"
			if f.Log.Ignored > 0 {
				mismatch += ", or the query has to leave out the effects of what event.when leaves out"
			}
			r.unknown(mismatch)
			why = unknownEffects
		}
	}
	if total == 0 && f.Trial.Baseline == nil && f.Deliveries.MayHaveHiddenEffects() {
		return "no consumer applied anything: the applied query may look at the wrong place"
	}
	return why
}

// judgeEffects judges how often a consumer applied an event.
func (r *Finding) judgeEffects(a application, whyLedgerIsDoubtful string) {
	event := "an event whose order could not be read"
	if a.event.Token != "" {
		event = "the event of " + a.event.Token
	}
	var summary string
	switch n, forced := a.effectsOf(a.consumer), whyRedeliveryWasEarly(a.f); {
	case n == 1:
		return
	case n > 1 && forced != "":
		r.unknown(fmt.Sprintf("%s applied %s more than once, but %s", a.consumer, event, forced))
		return
	case n > 1:
		summary = fmt.Sprintf("%s applied %s more than once", a.consumer, event)
	default:
		if why := cmp.Or(whyLedgerIsDoubtful, a.whyMayStillApply(), forced); why != "" {
			r.unknown(fmt.Sprintf("%s has not applied %s, but %s", a.consumer, event, why))
			return
		}
		summary = fmt.Sprintf("%s never applied %s", a.consumer, event)
	}
	r.fail(a.violation(summary, a.event.Token, a.laterAck()...))
}

// whyRedeliveryWasEarly says that the harness forced a redelivery before the consumer's
// acknowledgement timeout. What the consumer then did proves nothing, because it may rely on that
// timeout, for example for a lease of its own.
func whyRedeliveryWasEarly(f *facts.Facts) string {
	if drain := f.History.Drain; drain != nil && drain.Drain.Hastened != 0 {
		return fmt.Sprintf("the broker was told to deliver again sooner than after the %v that the consumer had asked for", drain.Drain.Hastened)
	}
	return ""
}

// judgeSharedID judges events of different orders that have the same id. A consumer with too few
// effects took one event for a duplicate of another. That is the target's bug if its ids tell other
// orders apart. If they do not, the manifest's id rule may be wrong.
func (r *Finding) judgeSharedID(a application) {
	n, orders := a.effectsOf(a.consumer), strings.Join(a.event.Orders, " and ")
	if n >= len(a.event.Orders) || !idsTellOrdersApart(a.f) {
		r.unknown("one event id stands for events of different orders: the manifest's id rule does not tell events apart")
	} else if why := a.whyMayStillApply(); why != "" {
		r.unknown(fmt.Sprintf("%s has applied %d of the events of %s, which have one id, but %s", a.consumer, n, orders, why))
	} else {
		summary := fmt.Sprintf("the events of %s have one id, and %s took one for a repeat of the other", orders, a.consumer)
		r.fail(a.violation(summary, a.event.Orders[len(a.event.Orders)-1]))
	}
}

// idsTellOrdersApart reports whether the ids identify events, and not customers or something else
// that orders share. They do if they differed for all orders without faults, or if they differ here
// for two orders of one customer.
func idsTellOrdersApart(f *facts.Facts) bool {
	firstOfCustomer := map[string]facts.LogEntry{}
	for _, entry := range f.Log.Entries {
		call := f.History.Call(entry.Token)
		if call == nil {
			continue
		}
		if first, seen := firstOfCustomer[call.Call.Customer]; !seen {
			firstOfCustomer[call.Call.Customer] = entry
		} else if first.Token != entry.Token && first.EventID != entry.EventID {
			return true
		}
	}
	return f.Trial.Baseline != nil && f.Trial.Baseline.Apart
}

// judgeNewIDs finds the orders whose events were published again under a new id.
func (r *Finding) judgeNewIDs(f *facts.Facts) {
	if f.Trial.Baseline == nil {
		return
	}
	ids := f.Log.CountIDs()
	for _, order := range f.Orders.All {
		usual, rows := f.Trial.Baseline.Events[order], f.Orders.FinalRows(order)
		entries := slices.DeleteFunc(slices.Clone(f.Log.Entries), func(e facts.LogEntry) bool { return e.Token != order })
		if usual == 0 || ids[order] <= usual || rows <= 1 && contentsDiffer(entries) {
			continue
		}
		notes := []string{fmt.Sprintf("the log holds %d event ids of %s; without faults it holds %d", ids[order], order, usual)}
		for _, entry := range entries {
			notes = append(notes, fmt.Sprintf("position %d has the id %s", entry.Position, entry.EventID))
		}
		summary := "the event of " + order + " was published again under another id, so that no consumer can know the repeat"
		if rows > 1 {
			summary = fmt.Sprintf("%s was asked for once and committed %d times, with an event for each, so that no consumer can know the repeat", order, rows)
			notes = append(notes, fmt.Sprintf("the final committed ledger holds %d rows of %s", rows, order))
		}
		r.fail(Violation{Summary: summary, Order: order, Evidence: evidence.Lines(f, order, "", notes)})
	}
}

// contentsDiffer reports whether every event id has a content of its own. Such events are not
// duplicates: an outbox that keeps only the newest state of an order publishes every state that it sees.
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
