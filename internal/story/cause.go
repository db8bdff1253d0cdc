package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/properties"
)

// Cause is a kind of bug that leaves a trace of its own.
type Cause struct {
	Name string `json:"name"`
	What string `json:"what"`
	Mend string `json:"mend"`
}

type sign struct {
	property string
	shows    func(*trace) bool
	Cause
}

// signs are asked in their order. Each wants all of its trace: a wrong name costs a reader more than none.
func signs() []sign {
	const lost, ghost, once = properties.NoLostEvent, properties.NoGhostEvent, properties.AppliedOnce
	const together = "Write the order and its outbox row in one transaction, and publish from that row."
	const record = "Insert the event's own id and the consumer's name under a unique key, in the transaction of the effect."
	timeout := Cause{"no-timeout", "A call waits for ever on a connection that has fallen silent, or its timeout ends the loop.", "Give every call a deadline on the client's side, and connect anew when it passes."}
	position := Cause{"position-before-publish", "The slot's position is confirmed before the broker has the event.", "Confirm a transaction only when the broker has acknowledged all of its events."}
	loop := Cause{"crash-loop", "Every new process ends at what the fault has left behind.", "Let a start cope with half-done work, and take a repeat for no error. The process's log says where it ends."}
	return []sign{
		{lost, (*trace).loops, loop},
		{lost, (*trace).takenForRepeat, Cause{"taken-for-a-repeat", "The broker acknowledges the event as a repeat of another message, and drops it.", "Give each event a deduplication id or sequence number of its own, which a batch or a customer does not share."}},
		{lost, (*trace).rowLeftOut, Cause{"row-left-out", "The order commits without the outbox row that other orders have.", "Fail the order where its row is not written: after a caught error, an inner rollback, an insert that adds nothing."}},
		{lost, (*trace).orderAlone, Cause{"no-outbox-row", "The order commits by itself, and only the app's memory knows that an event is owed.", together}},
		{lost, (*trace).markedFirst, Cause{"marked-before-publish", "The row is marked before the broker has the event.", "Publish first, wait for the acknowledgement, then mark. A claim needs an expiry."}},
		{lost, (*trace).markedUncommitted, Cause{"marked-before-broker-commit", "The row is marked while its event is in an open transaction of the broker.", "Commit the broker's transaction first, then mark."}},
		{lost, (*trace).markedUnanswered, Cause{"marked-without-ack", "The row is marked though the broker never acknowledged the event.", "Mark only what the broker has acknowledged, and keep trying the rest."}},
		{lost, (*trace).claimed, Cause{"claim-never-ends", "No relay takes up a row that was claimed before the fault.", "Let claims expire within drain.seconds, by a loop that outlives errors, and let no crash use up the last attempt."}},
		{lost, (*trace).passedOver, Cause{"late-commit-skipped", "The relay passes over a row that commits after a younger one.", "Select the rows that are not marked: ids and times are not in the order of commits."}},
		{lost, (*trace).confirmed, position},
		{lost, (*trace).readsBehind, Cause{"slot-made-too-late", "The replication slot is made after the order's commit, and reads only what comes later.", "Make one lasting slot before the first order, and never make it anew."}},
		{lost, func(t *trace) bool { return t.waitsForEver(t.publisher) }, timeout},
		{lost, (*trace).neverLooks, Cause{"stopped-for-good", "After a broken connection the relay lives, and asks Postgres nothing any more.", "Let no error end or block the loop: release what it holds and look again, or exit."}},
		{ghost, (*trace).rowWithoutOrder, Cause{"row-without-order", "The event's row commits, and its order does not.", "Write both on one connection, in one transaction, and under the same savepoint."}},
		{ghost, (*trace).sentByApp, Cause{"published-uncommitted", "The app publishes an event whose order has not committed.", together}},
		{once, (*trace).loops, loop},
		{once, (*trace).writtenTwice, Cause{"row-written-twice", "The app repeats a transaction that had committed, and adds a second row for the order.", "Add the event's row only where the order's row is new, or make the event's id of the order."}},
		{once, (*trace).newID, Cause{"new-id-for-a-repeat", "A repeated event gets a new id, so no consumer can know it.", "Make the id when the row is written, and send that one every time, also from a copy of the row."}},
		{once, (*trace).recordDeleted, Cause{"record-deleted", "The consumer deletes its record of an event, and the event comes again.", "Keep the record for as long as an event can come again, also at a start and after an error."}},
		{once, (*trace).repeated, Cause{"repeat-applied", "The consumer does not know an event that comes again.", "Know it by the event's own id, not by one that the broker gives each copy, and not from memory. Insert that id and the consumer's name under a unique key, in the transaction of the effect."}},
		{once, (*trace).recordShared, Cause{"record-shared", "The consumer takes another consumer's record of the event for its own.", record}},
		{once, (*trace).recordedFirst, Cause{"recorded-before-effect", "The event is recorded as seen in another transaction than its effect.", record}},
		{once, (*trace).ackedFirst, Cause{"ack-before-effect", "The message is acknowledged though its effect has not committed.", "Commit the effect first, then acknowledge; never after an error."}},
		{once, func(t *trace) bool { return t.Consumer != "" && t.effects() == 0 && t.waitsForEver("consumer") }, timeout},
		{properties.PositionNeverPassesDelivery, func(*trace) bool { return true }, position}, // the rule asks for just that
		{properties.PerCustomerOrder, (*trace).sentOutOfTurn, Cause{"published-out-of-turn", "The relay publishes an event while an earlier one of its customer still waits.", "Take only a customer's oldest waiting row, also where that row is locked or has failed."}},
	}
}

// Causes lists all that can be named.
func Causes() (list []Cause) {
	for _, s := range signs() {
		if !slices.Contains(list, s.Cause) {
			list = append(list, s.Cause)
		}
	}
	return list
}

func (t *trace) cause() *Cause {
	// Every sign rests on the server's log. Those of a loss do not tell one event of an order from another,
	// nor what a broker did with one that it had acknowledged.
	acknowledged := slices.ContainsFunc(t.publishes, func(x exchange) bool { return x.Succeeded() && x.sent.Transaction == "" })
	logged := slices.ContainsFunc(t.h, func(e properties.Event) bool {
		return e.Ledger != nil && e.Ledger.Name == properties.LedgerCommits && e.Ledger.Unread == ""
	})
	if !logged || t.property == properties.NoLostEvent && (len(t.named) == 0 || acknowledged && !t.takenForRepeat() || t.account(t.Order).Events > 0) {
		return nil
	}
	for _, s := range signs() {
		if s.property == t.property && s.shows(t) {
			return &s.Cause
		}
	}
	return nil
}
