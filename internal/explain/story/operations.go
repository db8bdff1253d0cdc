package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// operationChecks holds the checks for bugs in one operation of the app, and in how operations meet.
type operationChecks struct {
	trace            *orderTrace
	violationSummary string
}

// rulesFirst returns the rules that go before all others. No earlier release had operations, so no violation changes its cause.
func (c operationChecks) rulesFirst() []causeRule {
	always := func() bool { return true }
	uncheckedRace := Cause{"check-without-lock", "Two requests read the order before either has changed it, and both write an event.",
		"Lock the order's row when you read it, or write the event only if the UPDATE with the old state in its WHERE has changed a row."}
	return []causeRule{
		{properties.NoGhostEvent, c.lostRace, uncheckedRace},
		{properties.OneEventPerChange, c.lostRace, uncheckedRace},
		{properties.OneEventPerChange, always, Cause{"event-for-a-retry", "A request that finds its work done writes the event again, with a new id.",
			"Write the event only if the request has changed the order, or derive its id from the order and the change."}},
		{properties.EveryChangeHasEvent, c.summaryHas("was dropped after"), Cause{"event-taken-back", "A later request changes the order before its event is out, and the publisher then drops the event.",
			"Nothing is wrong if that request cancels the work. If a consumer needs the event all the same, publish the row as it was written."}},
		{properties.EveryChangeHasEvent, always, Cause{"change-without-event", "The operation commits a change, and writes no outbox row.",
			"Write the outbox row in the operation's transaction. If the operation needs no event, write events: [] under it in the manifest."}},
		{properties.NoLostEvent, c.wasDeletedWithOrder, Cause{"deleted-with-order", "An operation on the order deletes the outbox row, whose event is not out yet.",
			"Let the outbox row outlive its order: remove the foreign key with ON DELETE CASCADE, and delete only rows that are marked as sent."}},
		{properties.NoLostEvent, c.lacksOutboxRow, Cause{noOutboxRow, "The order commits without an outbox row, so the unsent event exists only in the app's memory.",
			"Write the order and its outbox row in one transaction, and publish from that row."}},
		{properties.EventsInOrder, c.summaryHas("different partitions"), Cause{"order-split-over-partitions", "The events of one order have different keys or topics, so nothing keeps them in order.",
			"Publish all events of an order to one topic, with the order's id as their key."}},
		{properties.EventsInOrder, func() bool { return c.metItsRival() && c.summaryHas(c.operation().Rival)() }, Cause{"order-not-locked", "Two requests on one order run at the same time, so their outbox rows and sequence numbers need not follow their commits.",
			"Lock the order's row at the start of every transaction that writes one of its events."}},
		{properties.EventsInOrder, c.summaryHas("sequence number"), Cause{"sequence-not-rising", "An order's events arrive in the order of their commits, but their sequence numbers do not rise.",
			"Take the number from a column of the order that each transaction raises under the row's lock."}},
		{properties.EventsInOrder, always, Cause{"event-overtaken", "An event is published while an earlier event of the same order is still unpublished.",
			"Take only an order's oldest unpublished row, even if that row is locked or has failed. Sort by a serial number, not by a random id or a timestamp, and stop at the first error."}},
	}
}

func (c operationChecks) summaryHas(words string) func() bool {
	return func() bool { return strings.Contains(c.violationSummary, words) }
}

func (c operationChecks) operation() *history.Operation {
	return c.trace.view.OperationOf(c.trace.order)
}

// lostRace reports whether a race alone explains the call's event.
func (c operationChecks) lostRace() bool { return c.metItsRival() && !c.isAnnouncedOutsideRaces() }

// metItsRival reports whether the call met another one that committed, and no fault disturbed the two.
func (c operationChecks) metItsRival() bool {
	t := c.trace
	return c.operation() != nil && c.operation().Rival != "" && len(t.faults) == 0 && len(t.view.TransactionsOf(c.operation().Rival)) > 0 &&
		len(t.view.TransactionsOf(t.order)) > 0
}

// isAnnouncedOutsideRaces reports whether the operation makes an event without a change even when nothing races with it.
func (c operationChecks) isAnnouncedOutsideRaces() bool {
	t := c.trace
	return slices.ContainsFunc(t.view.Calls, func(e *history.Event) bool {
		o := e.Call.Operation
		return o != nil && o.Name == c.operation().Name && o.Rival == "" && !t.ledgers.isCommitted[e.Call.Order] && t.ledgers.hasEvent(e.Call.Order)
	})
}

// countOutboxRows returns how many rows the call has added to the outbox.
func (c operationChecks) countOutboxRows() (n int) {
	for _, tx := range c.trace.view.Commits() {
		for _, r := range tx.Rows {
			if r.Adds() && slices.Contains(r.Orders, c.trace.order) && (r.Kind == history.ChangeMessage || slices.Contains(c.trace.view.Trial.KnownOutbox(), r.Table)) {
				n++
			}
		}
	}
	return n
}

// lacksOutboxRow reports whether the operation has committed, and no outbox row was written for its missing event at any time.
func (c operationChecks) lacksOutboxRow() bool {
	t := c.trace
	isEveryRowOut := c.countOutboxRows() == 0 || len(t.faults) == 0 && c.countOutboxRows() == len(t.ledgers.eventTypes(t.order))
	return t.view.ChangesOrder(t.order) && len(t.view.Trial.KnownOutbox()) > 0 && len(t.view.TransactionsOf(t.order)) > 0 && isEveryRowOut &&
		!slices.ContainsFunc(t.view.Trial.KnownOutbox(), c.operation().ReadsTable)
}

// explainMissingRow says why the operation has no outbox row.
func (c operationChecks) explainMissingRow(cause *Cause) {
	cause.What, cause.Mend = fmt.Sprintf("The operation %s commits without an outbox row.", c.operation().Name), "Write the outbox row in the transaction of the operation's change, and publish from that row."
	if c.countOutboxRows() > 0 {
		cause.What = fmt.Sprintf("The operation %s writes fewer outbox rows than it has events.", c.operation().Name)
	} else if len(c.trace.faults) > 0 {
		cause.What = fmt.Sprintf("The operation %s commits its change without an outbox row, and the fault comes before its event is stored or published.", c.operation().Name)
	}
}

// wasDeletedWithOrder reports whether this or a later call on the order has deleted an outbox row, and the event was never published.
func (c operationChecks) wasDeletedWithOrder() bool {
	t := c.trace
	return c.operation() != nil && len(t.publishes) == 0 && c.countOutboxRows() > 0 && slices.ContainsFunc(t.view.CallsOn(c.operation().Order), func(later *history.Event) bool {
		return later.At >= t.orderRequestedAt && slices.ContainsFunc(t.view.TransactionsOf(later.Call.Order), func(tx history.Transaction) bool {
			return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
				return r.Kind == history.ChangeDelete && slices.Contains(t.view.Trial.KnownOutbox(), r.Table)
			})
		})
	})
}

// raceSentence says which call ran while this one was under way, or returns "".
func (c operationChecks) raceSentence() string {
	if c.operation() == nil || c.operation().Rival == "" {
		return ""
	}
	if own := c.trace.view.TransactionsOf(c.operation().Rival); len(own) > 0 {
		return fmt.Sprintf("%s ran at the same time, and committed at %s (%s).", c.operation().Rival, timestamp(own[0].At), c.trace.describeChanges(own[0].Commit))
	}
	return c.operation().Rival + " ran at the same time."
}

// owesNoEvent reports whether the call is that of an operation which may have no event.
func owesNoEvent(v *history.View, token string) bool {
	o := v.OperationOf(token)
	return o != nil && (len(o.Events) == 0 || o.AreEventsUnlisted && !o.IsQueryProven && v.ChangesOrder(token))
}

// eventTypes returns the type of each of the call's events in the log.
func (l ledgers) eventTypes(token string) (types []string) {
	isSeen := map[history.Message]bool{}
	for _, m := range l.brokerLog {
		if event := (history.Message{EventID: m.EventID, Type: m.Type}); m.Order == token && !isSeen[event] {
			types, isSeen[event] = append(types, m.Type), true
		}
	}
	return types
}

// describeTypes returns a space and the types of the call's events, or "" if the manifest reads none.
func (l ledgers) describeTypes(token string) string { return afterSpace(l.eventTypes(token)) }

// describeMissingTypes is like [ledgers.describeTypes], for the events that did not arrive.
func (t *orderTrace) describeMissingTypes() string {
	if o := t.view.OperationOf(t.order); o != nil {
		return afterSpace(o.MissingEvents(t.ledgers.eventTypes(t.order)))
	}
	return ""
}

func afterSpace(types []string) string {
	if len(types) == 0 || slices.Contains(types, history.AnyType) {
		return ""
	}
	return " " + firstLine(history.DescribeEvents(types))
}
