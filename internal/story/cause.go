package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// Cause is a kind of bug that can be recognized in a history. What describes the bug, and Mend says how to fix it.
type Cause struct {
	Name string `json:"name"`
	What string `json:"what"`
	Mend string `json:"mend"`
}

// checks holds the checks of all roles for one violation.
type checks struct {
	app       appChecks
	publisher publisherChecks
	consumer  consumerChecks
}

// causeRule names the cause of a violation of the property if its check matches.
type causeRule struct {
	property string
	matches  func() bool
	Cause
}

// causeRules lists the rules in the order in which they are tried. Each check demands complete
// evidence, because a wrong cause wastes more of a reader's time than a missing one.
func causeRules(c checks) []causeRule {
	app, publisher, consumer := c.app, c.publisher, c.consumer
	const lost, ghost, once = properties.NoLostEvent, properties.NoGhostEvent, properties.AppliedOnce
	const useOneTransaction = "Write the order and its outbox row in one transaction, and publish from that row."
	const recordWithEffect = "Insert the event's own id and the consumer's name under a unique key, in the transaction of the effect."
	timeout := Cause{"no-timeout", "A call waits for ever on a connection that has fallen silent, or its timeout ends the loop.", "Give every call a deadline on the client's side, and connect anew when it passes."}
	position := Cause{"position-before-publish", "The slot's position is confirmed before the broker has the event.", "Confirm a transaction only when the broker has acknowledged all of its events."}
	loop := Cause{"crash-loop", "Every new process ends at what the fault has left behind.", "Let a start cope with half-done work, and take a repeat for no error. The process's log says where it ends."}
	return []causeRule{
		{lost, publisher.inCrashLoop, loop},
		{lost, publisher.droppedAsDuplicate, Cause{"taken-for-a-repeat", "The broker acknowledges the event as a repeat of another message, and drops it.", "Give each event a deduplication id or sequence number of its own, which a batch or a customer does not share."}},
		{lost, app.omittedOutboxRow, Cause{"row-left-out", "The order commits without the outbox row that other orders have.", "Fail the order where its row is not written: after a caught error, an inner rollback, an insert that adds nothing."}},
		{lost, app.hasNoOutbox, Cause{"no-outbox-row", "The order commits by itself, and only the app's memory knows that an event is owed.", useOneTransaction}},
		{lost, publisher.markedBeforePublish, Cause{"marked-before-publish", "The row is marked before the broker has the event.", "Publish first, wait for the acknowledgement, then mark. A claim needs an expiry."}},
		{lost, publisher.markedBeforeBrokerCommit, Cause{"marked-before-broker-commit", "The row is marked while its event is in an open transaction of the broker.", "Commit the broker's transaction first, then mark."}},
		{lost, publisher.markedWithoutAck, Cause{"marked-without-ack", "The row is marked though the broker never acknowledged the event.", "Mark only what the broker has acknowledged, and keep trying the rest."}},
		{lost, publisher.claimNeverExpires, Cause{"claim-never-ends", "No relay takes up a row that was claimed before the fault.", "Let claims expire within drain.seconds, by a loop that outlives errors, and let no crash use up the last attempt."}},
		{lost, publisher.skippedLateCommit, Cause{"late-commit-skipped", "The relay passes over a row that commits after a younger one.", "Select the rows that are not marked: ids and times are not in the order of commits."}},
		{lost, publisher.confirmedPosition, position},
		{lost, publisher.readsLateSlot, Cause{"slot-made-too-late", "The replication slot is made after the order's commit, and reads only what comes later.", "Make one lasting slot before the first order, and never make it anew."}},
		{lost, publisher.waitsOnSilentLink, timeout},
		{lost, publisher.stoppedPolling, Cause{"stopped-for-good", "After a broken connection the relay lives, and asks Postgres nothing any more.", "Let no error end or block the loop: release what it holds and look again, or exit."}},
		{ghost, app.committedRowBeforePublish, Cause{"row-without-order", "The event's row commits, and its order does not.", "Write both on one connection, in one transaction, and under the same savepoint."}},
		{ghost, app.publishedBeforeCommit, Cause{"published-uncommitted", "The app publishes an event whose order has not committed.", useOneTransaction}},
		{once, consumer.inCrashLoop, loop},
		{once, func() bool { return consumer.name == "" && app.wroteRowTwice() }, Cause{"row-written-twice", "The app repeats a transaction that had committed, and adds a second row for the order.", "Add the event's row only where the order's row is new, or make the event's id of the order."}},
		{once, func() bool { return consumer.name == "" && publisher.republishedWithNewID() }, Cause{"new-id-for-a-repeat", "A repeated event gets a new id, so no consumer can know it.", "Make the id when the row is written, and send that one every time, also from a copy of the row."}},
		{once, consumer.deletedDedupRecord, Cause{"record-deleted", "The consumer deletes its record of an event, and the event comes again.", "Keep the record for as long as an event can come again, also at a start and after an error."}},
		{once, consumer.appliedRedelivery, Cause{"repeat-applied", "The consumer does not know an event that comes again.", "Know it by the event's own id, not by one that the broker gives each copy, and not from memory. Insert that id and the consumer's name under a unique key, in the transaction of the effect."}},
		{once, consumer.sharesDedupRecord, Cause{"record-shared", "The consumer takes another consumer's record of the event for its own.", recordWithEffect}},
		{once, consumer.recordedBeforeEffect, Cause{"recorded-before-effect", "The event is recorded as seen in another transaction than its effect.", recordWithEffect}},
		{once, consumer.ackedBeforeEffect, Cause{"ack-before-effect", "The message is acknowledged though its effect has not committed.", "Commit the effect first, then acknowledge; never after an error."}},
		{once, consumer.waitsOnSilentLink, timeout},
		{properties.PositionNeverPassesDelivery, func() bool { return true }, position}, // the rule checks exactly this bug
		{properties.PerCustomerOrder, publisher.publishedOutOfOrder, Cause{"published-out-of-turn", "The relay publishes an event while an earlier one of its customer still waits.", "Take only a customer's oldest waiting row, also where that row is locked or has failed."}},
	}
}

// Causes lists every cause that a story can name.
func Causes() (list []Cause) {
	for _, rule := range causeRules(checks{}) {
		if !slices.Contains(list, rule.Cause) {
			list = append(list, rule.Cause)
		}
	}
	return list
}

// findCause returns the cause of the first rule that matches, or nil.
func findCause(t *trace, c checks) *Cause {
	// Every check needs the commits from the server's log.
	if !slices.ContainsFunc(t.view.Readings(history.LedgerCommits), func(e *history.Event) bool { return e.Ledger.Unread == "" }) {
		return nil
	}
	// The checks for a loss cannot tell an order's events apart, and do not know what a broker did with an event that it acknowledged.
	acknowledged := t.publishes.any(func(x exchange) bool { return x.Succeeded() && x.sent.Transaction == "" })
	if t.property == properties.NoLostEvent && (len(t.orderCommits) == 0 || acknowledged && !c.publisher.droppedAsDuplicate() || t.ledgers.hasEvent(t.order)) {
		return nil
	}
	for _, rule := range causeRules(c) {
		if rule.property == t.property && rule.matches() {
			return &rule.Cause
		}
	}
	return nil
}
