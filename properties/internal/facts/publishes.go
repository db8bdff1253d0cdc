package facts

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Publishes tells what the broker did with each publish: whether it stored the message, dropped it
// as a duplicate, or acknowledged it and then lost it.
type Publishes struct {
	view    *history.View
	traffic *Traffic
	log     *Log
	health  Health
}

// SameDeduplicationKey explains why SQS or Kafka takes one message for a duplicate of another.
const SameDeduplicationKey = "both messages had the same deduplication id (SQS), or the same sequence number of an idempotent producer (Kafka)"

// LostByBroker reports whether the broker confirmed an event of the order that its log does not hold.
//
// Two kinds of confirmation do not count. One names the position of another message: the publisher
// made the event look like a duplicate. The other is for a message that has no queue: the broker
// confirms it too, and returns it to publishers that ask for that.
func (p Publishes) LostByBroker(order string) bool {
	confirmed := filter(p.traffic.PublishesOf(order), func(x *Exchange) bool {
		return (x.Acknowledged() || x.batch.confirmation() != nil) && !p.log.hasEventsOf(x, order) && p.duplicateNote(x, order) == ""
	})
	return len(confirmed) > p.log.Unroutable[order]
}

// NotStoredNotes say why the broker did not store the order's publishes, as far as its answers tell.
func (p Publishes) NotStoredNotes(order string) (notes []string) {
	for _, x := range p.traffic.PublishesOf(order) {
		if note := p.duplicateNote(x, order); note != "" {
			notes = append(notes, note)
		}
		if x.aborted {
			notes = append(notes, fmt.Sprintf("the broker acknowledged %s in the transaction %q, which did not commit", x.Name(), x.brokerTx))
		}
	}
	return slices.Concat(notes, p.uncommittedNotes(order), p.batchNotes(order))
}

// duplicateNote says that the broker acknowledged the publish with the position of another message.
// It returns "" if the broker did not, or if a crash may have made the broker use a position twice.
func (p Publishes) duplicateNote(x *Exchange, order string) string {
	if !x.Acknowledged() || p.health.ServerFailed() {
		return ""
	}
	if other := p.otherMessageStoredAs(x); other != "" {
		return fmt.Sprintf("the broker acknowledged %s as %s, which is %s: the broker dropped it as a duplicate, because %s", x.Name(), x.StoredAs(), other, SameDeduplicationKey)
	}
	if other := p.otherOrderAtPosition(x, order); other != "" {
		return fmt.Sprintf("the broker acknowledged %s with the position of the event of %s: the broker dropped it as a duplicate", x.Name(), other)
	}
	return ""
}

// otherMessageStoredAs describes another message that the broker keeps under the name that it gave
// this publish, or returns "". Both sources are needed: only the log has a message whose answer was
// lost, and only the wire has a message that is not an event.
func (p Publishes) otherMessageStoredAs(x *Exchange) string {
	if x.StoredAs() == "" {
		return ""
	}
	for _, entry := range p.log.Entries {
		switch {
		case entry.Stored != x.StoredAs():
		case slices.Contains(x.Carries, entry.Event()):
			return ""
		case entry.Token != "":
			return "an event of " + entry.Token
		}
	}
	first := p.traffic.Where(func(other *Exchange) bool { return other.StoredAs() == x.StoredAs() })[0]
	if slices.Equal(first.Carries, x.Carries) {
		return ""
	}
	return "the message of " + first.Name()
}

// otherOrderAtPosition returns another order whose event is at the position that the broker gave
// this publish, or "".
func (p Publishes) otherOrderAtPosition(x *Exchange, order string) string {
	for _, earlier := range p.traffic.Exchanges {
		if x.Position == 0 || earlier.Position != x.Position || !earlier.IsPublish() || !earlier.Acknowledged() ||
			earlier.HasOrder(order) || earlier.Answer.Seq > x.Answer.Seq {
			continue
		}
		for _, other := range earlier.Orders() {
			if slices.ContainsFunc(p.log.ByOrder[other], func(e LogEntry) bool { return e.Position == x.Position }) {
				return other
			}
		}
	}
	return ""
}

// DroppedAsDuplicate finds two events of the order that the publisher sent with one deduplication
// id, so that the broker kept the first and dropped the second. The log never held the second, not
// even in a fault-free run, so the number of events cannot reveal this loss.
//
// A relay that retries an event under a new event id looks the same. But a retry needs a fault, a
// second relay or a missing answer. So only a fault-free run counts, and only a connection that
// already had the answer to the first event. For Kafka and SQS the same connection is enough, because
// their clients close a connection that gets no answer. It is also enough within one batch.
func (p Publishes) DroppedAsDuplicate(order string) (dropped, kept *Exchange) {
	if len(p.view.Trial.Faults) > 0 {
		return nil, nil
	}
	for _, x := range p.traffic.Exchanges {
		if p.log.hasEventsOf(x, order) {
			continue
		}
		if earlier := x.originalInBatch(); earlier != nil && earlier.HasOrder(order) && p.log.hasEventsOf(earlier, order) {
			return x, earlier
		}
		if x.Position == 0 && x.StoredAs() == "" || x.Request == nil || !x.IsPublish() || !x.Acknowledged() {
			continue
		}
		for _, earlier := range x.conn.exchanges {
			if earlier.Position == x.Position && earlier.StoredAs() == x.StoredAs() && earlier.IsPublish() && earlier.Acknowledged() &&
				(x.StoredAs() != "" || earlier.Answer.Seq < x.Request.Seq) && p.log.hasEventsOf(earlier, order) {
				return x, earlier
			}
		}
	}
	return nil, nil
}

// StoredSince maps each event that was published, or that is in the log, to the seq of the first
// sign that the broker has it. The seq is [math.MaxInt] if there is no such sign.
func (p Publishes) StoredSince() map[history.Carried]int {
	since := map[history.Carried]int{}
	note := func(event history.Carried, seq int) { since[event] = min(seq, cmp.Or(since[event], seq)) }
	for _, x := range p.traffic.Where((*Exchange).IsPublish) {
		for _, event := range x.Carries {
			note(event, p.storedSeq(x, event))
		}
	}
	for _, entries := range p.log.ByOrder {
		for _, entry := range entries {
			note(entry.Event(), entry.FirstRead.Seq)
		}
	}
	return since
}

// storedSeq returns the seq from which the broker has the event because of this publish, or
// [math.MaxInt]. An acknowledgement counts even if the client never got it. A publish that gets no
// acknowledgement counts from its arrival. So does a publish whose acknowledgement was not seen, if
// the event reached the log.
func (p Publishes) storedSeq(x *Exchange, event history.Carried) int {
	mayBeInLog := p.log.LostMessages || p.log.Has(event)
	switch {
	case x.batch.confirmation() != nil:
		return x.batch.confirmation().Seq
	case x.batch != nil:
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
