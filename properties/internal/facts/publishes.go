package facts

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Publishes tells what the broker did with each publish: whether it stored the message, dropped it
// as a duplicate, or acknowledged it and then lost it.
type Publishes struct {
	view    *history.View
	traffic *Traffic
	log     *Log
	health  Health
	// The broker tells where it stored a message either by a position or by an id of its own.
	acknowledgedByPosition map[uint64][]*history.Exchange
	exchangesByBrokerID    map[string][]*history.Exchange
	entriesByBrokerID      map[string][]LogEntry
}

func newPublishes(view *history.View, traffic *Traffic, log *Log, health Health) Publishes {
	p := Publishes{view, traffic, log, health, map[uint64][]*history.Exchange{}, map[string][]*history.Exchange{}, map[string][]LogEntry{}}
	for _, x := range traffic.Exchanges {
		if x.Position != 0 && x.IsPublish() && x.Acknowledged() {
			p.acknowledgedByPosition[x.Position] = append(p.acknowledgedByPosition[x.Position], x)
		}
		if id := x.BrokerMessageID(); id != "" {
			p.exchangesByBrokerID[id] = append(p.exchangesByBrokerID[id], x)
		}
	}
	for _, entry := range log.Entries {
		if entry.Stored != "" {
			p.entriesByBrokerID[entry.Stored] = append(p.entriesByBrokerID[entry.Stored], entry)
		}
	}
	return p
}

// SameDeduplicationKeyReason explains why SQS or Kafka takes one message for a duplicate of another.
const SameDeduplicationKeyReason = "both messages had the same deduplication id (SQS), or the same sequence number of an idempotent producer (Kafka)"

// LostByBroker reports whether the broker confirmed an event of the order, but does not have that event in its
// log.
//
// Two kinds of confirmation are ignored. The first kind has the log position of another message, which means that
// the publisher made the event look like a duplicate. The second kind is for a message that no queue accepts. The
// broker confirms such a message too, and sends it back to the publisher if the publisher asked for that.
func (p Publishes) LostByBroker(order string) bool {
	if p.view.Excuses.IsPoison(order) { // a request may succeed although the broker refuses one of its events
		return false
	}
	confirmed := filter(p.traffic.PublishesOf(order), func(x *history.Exchange) bool {
		return (x.Acknowledged() || x.Batch.Confirmation() != nil) && !p.log.hasEventsOf(x, order) && p.duplicateNote(x, order) == ""
	})
	return len(confirmed) > p.log.UnroutableCountByOrder[order]
}

// NotStoredNotes returns notes that say why the broker did not store the order's publishes. The notes are based on
// the broker's replies.
func (p Publishes) NotStoredNotes(order string) (notes []string) {
	for _, x := range p.traffic.PublishesOf(order) {
		if note := p.duplicateNote(x, order); note != "" {
			notes = append(notes, note)
		}
		if x.IsAborted {
			notes = append(notes, fmt.Sprintf("the %s acknowledged %s in the transaction %q, which did not commit", p.view.Noun, x.Name(), x.BrokerTransaction))
		}
	}
	return slices.Concat(notes, p.uncommittedPublishNotes(order), p.batchNotes(order))
}

// duplicateNote returns a note if the broker acknowledged the publish with the log position of another message.
// Otherwise the result is "". The result is also "" after a server crash, because the broker may then use a
// position twice.
func (p Publishes) duplicateNote(x *history.Exchange, order string) string {
	if !x.Acknowledged() || p.health.HasServerCrash() || (Restarts{view: p.view}).DescribeStreamLoss() != "" {
		return ""
	}
	if other := p.otherMessageWithSameBrokerID(x); other != "" {
		return fmt.Sprintf("the %s acknowledged %s as %s, which is %s: the %s dropped it as a duplicate, because %s", p.view.Noun, x.Name(), x.BrokerMessageID(), other, p.view.Noun, SameDeduplicationKeyReason)
	}
	if other := p.otherOrderAtPosition(x, order); other != "" {
		return fmt.Sprintf("the %s acknowledged %s with the position of the event of %s: the %s dropped it as a duplicate", p.view.Noun, x.Name(), other, p.view.Noun)
	}
	return ""
}

// otherMessageWithSameBrokerID describes another message that has the same broker message id as this publish, or returns
// "". The method searches both the broker's log and the traffic. A message whose reply was lost has its id only in
// the log. A message that is not an event appears only in the traffic.
func (p Publishes) otherMessageWithSameBrokerID(x *history.Exchange) string {
	if x.BrokerMessageID() == "" {
		return ""
	}
	for _, entry := range p.entriesByBrokerID[x.BrokerMessageID()] {
		switch {
		case slices.Contains(x.CarriedEvents, entry.Event()):
			return ""
		case entry.OrderToken != "":
			return "an event of " + entry.OrderToken
		}
	}
	first := p.exchangesByBrokerID[x.BrokerMessageID()][0]
	if slices.Equal(first.CarriedEvents, x.CarriedEvents) {
		return ""
	}
	return "the message of " + first.Name()
}

// otherOrderAtPosition looks at the log position with which the broker acknowledged this publish. If another
// order's event is at that position, the method returns that order. Otherwise it returns "".
func (p Publishes) otherOrderAtPosition(x *history.Exchange, order string) string {
	for _, earlier := range p.acknowledgedByPosition[x.Position] {
		if earlier.HasOrder(order) || earlier.Answer.Seq > x.Answer.Seq {
			continue
		}
		for _, other := range earlier.Orders() {
			if slices.ContainsFunc(p.log.EntriesByOrder[other], func(e LogEntry) bool { return e.Position == x.Position }) {
				return other
			}
		}
	}
	return ""
}

// DroppedAsDuplicate finds two events of the order that the publisher sent with the same deduplication id. The
// broker keeps the first such event and drops the second. Counting events cannot reveal this loss, because the
// second event is missing in a fault-free run too.
//
// A relay that retries an event under a new event id produces the same traffic. But a relay retries only if there
// is a fault, a second relay or a missing reply. So this method checks only fault-free runs. It also requires that
// the connection received the reply to the first event before it sent the second. For Kafka and SQS, both events
// only need to use the same connection, because these clients close a connection that gets no reply. Two events in
// the same batch also only need to use the same connection.
func (p Publishes) DroppedAsDuplicate(order string) (dropped, kept *history.Exchange) {
	if p.view.Trial.IsDisturbed() {
		return nil, nil
	}
	for _, x := range p.traffic.CarriersOf(order) {
		if p.log.hasEventsOf(x, order) {
			continue
		}
		if earlier := x.EarlierPublishWithSameKey(); earlier != nil && earlier.HasOrder(order) && p.log.hasEventsOf(earlier, order) {
			return x, earlier
		}
		if x.Position == 0 && x.BrokerMessageID() == "" || x.Request == nil || !x.IsPublish() || !x.Acknowledged() {
			continue
		}
		samePlace := p.acknowledgedByPosition[x.Position]
		if x.Position == 0 {
			samePlace = p.exchangesByBrokerID[x.BrokerMessageID()]
		}
		for _, earlier := range samePlace {
			if earlier.Conn == x.Conn && earlier.Position == x.Position && earlier.BrokerMessageID() == x.BrokerMessageID() && earlier.IsPublish() && earlier.Acknowledged() &&
				(x.BrokerMessageID() != "" || earlier.Answer.Seq < x.Request.Seq) && p.log.hasEventsOf(earlier, order) {
				return x, earlier
			}
		}
	}
	return nil, nil
}

// StoredSeqByEvent returns, for each event that was published or is in the broker's log, the sequence number at which
// the broker first had the event. The value is [math.MaxInt] if nothing shows that the broker ever had the event.
func (p Publishes) StoredSeqByEvent() map[history.Carried]int {
	since := map[history.Carried]int{}
	note := func(event history.Carried, seq int) { since[event] = min(seq, cmp.Or(since[event], seq)) }
	for _, x := range p.traffic.Where((*history.Exchange).IsPublish) {
		for _, event := range x.CarriedEvents {
			note(event, p.storedSeq(x, event))
		}
	}
	for _, entries := range p.log.EntriesByOrder {
		for _, entry := range entries {
			note(entry.Event(), entry.FirstReading.Seq)
		}
	}
	return since
}

// storedSeq returns the sequence number at which this publish stored the event at the broker, or [math.MaxInt] if
// it did not. Normally the event counts as stored when the broker sends its acknowledgement, even if the client
// never receives it. If the client expects no acknowledgement, the event counts as stored when the publish arrives
// at the broker. The same holds if no acknowledgement was seen but the event reached the broker's log.
func (p Publishes) storedSeq(x *history.Exchange, event history.Carried) int {
	mayBeInLog := p.log.HasLostMessages || p.log.HasEvent(event)
	switch {
	case x.Batch.Confirmation() != nil:
		return x.Batch.Confirmation().Seq
	case x.Batch != nil:
		if mayBeInLog {
			return cmp.Or(x.Request, x.OneWay).Seq
		}
	case x.OneWay != nil:
		return x.OneWay.Seq
	case x.Acknowledged():
		return x.Answer.Seq
	case x.Answer == nil && x.Request != nil && mayBeInLog:
		return x.Request.Seq
	}
	return math.MaxInt
}

// batchNotes returns notes that say why the broker did not store the order's batched publishes.
func (p Publishes) batchNotes(order string) (notes []string) {
	for _, x := range p.traffic.CarriersOf(order) {
		entry := x.Batch
		if entry == nil || entry.Confirmation() != nil {
			continue
		}
		why := "never confirmed the batch up to that message: an earlier reply guarantees nothing"
		if entry.DuplicateOf != nil {
			why = "dropped it as a duplicate of " + entry.DuplicateOf.Name() + ", which has the same Nats-Msg-Id"
		} else if entry.Report != nil {
			why = "refused it: " + entry.Report.Wire.Error
		}
		notes = append(notes, fmt.Sprintf("%s was message %d of a batch, and the %s %s", x.Name(), entry.First, p.view.Noun, why))
	}
	return notes
}

// uncommittedPublishNotes returns a note for each publish of the order that RabbitMQ discarded because the transaction
// did not commit. RabbitMQ confirms nothing inside a transaction, so these publishes have no answer.
func (p Publishes) uncommittedPublishNotes(order string) (notes []string) {
	for _, x := range p.traffic.PublishesOf(order) {
		if x.OneWay == nil || x.BrokerTransaction == "" {
			continue
		}
		why := "no tx.commit for it reached " + p.view.Noun.The()
		for _, end := range x.AllOnConn() {
			switch {
			case end.BrokerTransaction != x.BrokerTransaction || end.Request == nil:
			case end.Kind == label.KindAMQPRollback:
				why = "the client rolled it back"
			case end.Kind == label.KindAMQPCommit:
				why = ""
			}
		}
		if why != "" {
			notes = append(notes, fmt.Sprintf("%s was in a broker transaction that did not commit: %s", x.Name(), why))
		}
	}
	return notes
}
