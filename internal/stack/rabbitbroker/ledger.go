package rabbitbroker

import (
	"strconv"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// These are the prefixes of the routing keys of RabbitMQ's trace messages.
const (
	publishPrefix = "publish."
	deliverPrefix = "deliver."
)

// ledger records the messages that the queues of a virtual host accepted, in the order of acceptance. It combines
// RabbitMQ's trace messages (the firehose) with what the proxies see on the clients' connections.
type ledger struct {
	mu           sync.Mutex
	entries      []entry
	fingerprints fingerprints
	routing      routingHistory
	// lastDeliveryByQueue holds the time of the latest delivery for each queue that has ever had a reader.
	lastDelivery     map[string]time.Time
	markerCount      int
	lastTracedMarker string // the last marker message whose trace has arrived
	markerWaiters    map[string]chan bool
}

// ledgerEntry is one entry of a ledger: a published message or a gap.
type entry struct {
	message     broker.Message
	gap         bool // the ledger may have missed messages here
	unroutable  bool
	publication *publication // nil for a gap
}

// handle processes one message from the observer's queue.
func (l *ledger) handle(d amqp.Delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.Exchange != traceExchange {
		if arrived := l.markerWaiters[d.MessageId]; arrived != nil {
			arrived <- l.lastTracedMarker == d.MessageId
			delete(l.markerWaiters, d.MessageId)
		}
		return
	}
	if queue, ok := strings.CutPrefix(d.RoutingKey, deliverPrefix); ok {
		l.lastDelivery[queue] = time.Now()
		m, _ := parseTrace(d)
		l.recordDelivery(m)
		return
	}
	m, queues := parseTrace(d)
	if m.Topic == observerQueue {
		l.lastTracedMarker = firstValue(m.Header["message-id"])
		return
	}
	l.routing.record(m, queues)
	l.recordPublish(entry{message: m, unroutable: len(queues) == 0})
}

func firstValue(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// recordGap adds an entry that says that some trace messages may have been lost.
func (l *ledger) recordGap() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entry{gap: true})
}

// reset empties the ledger of a virtual host that no client has published to yet.
func (l *ledger) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.lastDelivery, l.fingerprints, l.routing = nil, map[string]time.Time{}, newFingerprints(), newRoutingHistory()
}

// expectMarker returns the id for a new marker message (see observer.catchUp). When the marker arrives, the
// channel receives true if the marker's trace arrived before it.
func (l *ledger) expectMarker() (id string, arrived <-chan bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markerCount++
	id = strconv.Itoa(l.markerCount)
	c := make(chan bool, 1)
	l.markerWaiters[id] = c
	return id, c
}

// forgetMarker stops waiting for the marker message with this id.
func (l *ledger) forgetMarker(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.markerWaiters, id)
}

// logFrom returns the ledger's messages, starting at the given sequence number. It stops at the first message that
// the broker has neither accepted nor refused yet. The reason is that callers treat every returned message as
// final.
func (l *ledger) logFrom(position uint64) broker.Log {
	l.mu.Lock()
	defer l.mu.Unlock()
	log := broker.Log{Last: uint64(len(l.entries))}
	for i := max(position, 1); i <= log.Last; i++ {
		switch e := l.entries[i-1]; {
		case e.gap:
			log.Missing = append(log.Missing, i)
		case e.publication.outcome == undecided:
			log.Last, log.Incomplete = i-1, true
		case e.publication.outcome == refused:
		case e.unroutable:
			log.Unroutable = append(log.Unroutable, e.message)
		default:
			log.Messages = append(log.Messages, e.message)
		}
	}
	return log
}

// lastDeliveryFrom returns when a queue last delivered a message, and whether the queue ever had a reader.
func (l *ledger) lastDeliveryFrom(queue string) (at time.Time, ever bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, ever = l.lastDelivery[queue]
	return at, ever
}

// noteReader records that a queue has a reader.
func (l *ledger) noteReader(queue string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.lastDelivery[queue]; !known {
		l.lastDelivery[queue] = time.Time{}
	}
}
