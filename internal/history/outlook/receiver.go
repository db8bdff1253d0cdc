package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// receiver tracks a consumer that the destination calls. An event joins the log only when that consumer accepts it, so
// the consumer may be the reason why the publisher still owes an event.
type receiver struct {
	// lastAttemptByOrder holds the latest publish of each order, by the value that names the order in the message.
	lastAttemptByOrder map[string]*attempt
	unansweredByKey    map[history.ExchangeKey]*attempt
	// isHandlingByConn holds the connections on which the consumer has got an event and has not answered.
	isHandlingByConn map[int]bool
}

type attempt struct {
	sentAt time.Duration
	// hasFailed is true until an answer shows that the consumer accepted the event, or that the harness refused it.
	hasFailed bool
}

func newReceiver() *receiver {
	return &receiver{map[string]*attempt{}, map[history.ExchangeKey]*attempt{}, map[int]bool{}}
}

// observe does nothing on a nil receiver.
func (r *receiver) observe(e *history.Event) {
	w := e.Wire
	switch {
	case r == nil || w == nil || history.ServerOf(w.Link) != faults.Broker:
	case w.What == history.WirePush:
		r.isHandlingByConn[w.Conn] = true
	case w.What == history.WireOneWay, w.What == history.WireClose:
		delete(r.isHandlingByConn, w.Conn)
	case w.What == history.WireRequest && label.KindOf(w.Label).IsPublish():
		a := &attempt{sentAt: e.At, hasFailed: w.RefusedWith == ""}
		r.unansweredByKey[history.ExchangeKeyOf(w)] = a
		for _, event := range w.Carried() {
			r.lastAttemptByOrder[event.Order] = a
		}
	case w.What == history.WireReply && r.unansweredByKey[history.ExchangeKeyOf(w)] != nil:
		r.unansweredByKey[history.ExchangeKeyOf(w)].hasFailed = w.Error != "" && w.RefusedWith == ""
		delete(r.unansweredByKey, history.ExchangeKeyOf(w))
	}
}

// suspectsReceiver reports whether the probes on the publisher have to include the consumer. They do so if the consumer
// leaves a request unanswered, or has not accepted a missing event although everything was healthy.
func (f *Fold) suspectsReceiver(q *inquiry) bool {
	if f.receiver == nil {
		return false
	}
	if len(f.receiver.isHandlingByConn) > 0 || f.health.timeToNoticeSilence(faults.Consumer) > 0 || q != nil && q.probes[len(q.probes)-1].WithConsumer {
		return true
	}
	for value, a := range f.receiver.lastAttemptByOrder {
		if a.hasFailed && a.sentAt > f.health.disturbedAt && f.ledgers.events.missing[Item{Order: f.ledgers.orderNamedBy(value)}] {
			return true
		}
	}
	return false
}
