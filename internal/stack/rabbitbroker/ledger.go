package rabbitbroker

import (
	"strconv"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// The prefixes of the firehose's routing keys.
const (
	publishPrefix = "publish."
	deliverPrefix = "deliver."
)

// ledger records the messages that the queues of a virtual host accepted, in that order. Its sources are the
// firehose and the clients' connections.
type ledger struct {
	mu           sync.Mutex
	entries      []entry
	fingerprints fingerprints
	routing      routingHistory
	// lastDelivery has the time of the latest delivery for each queue that was ever read.
	lastDelivery     map[string]time.Time
	markerCount      int
	lastTracedMarker string // the id of the last marker that the firehose reported
	markerWaiters    map[string]chan bool
}

// entry is one position of a ledger.
type entry struct {
	message     broker.Message
	gap         bool // messages may have been lost at this position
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

// recordGap notes that the firehose may have missed some messages.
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

// expectMarker returns the id for a new marker message. When the marker arrives, the channel reports whether the
// firehose had reported it first.
func (l *ledger) expectMarker() (id string, arrived <-chan bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markerCount++
	id = strconv.Itoa(l.markerCount)
	c := make(chan bool, 1)
	l.markerWaiters[id] = c
	return id, c
}

// forgetMarker stops waiting for a marker.
func (l *ledger) forgetMarker(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.markerWaiters, id)
}

// logFrom returns the ledger from a position on. It stops at the first message whose outcome is undecided, because
// a message that was returned once cannot be taken back.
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
