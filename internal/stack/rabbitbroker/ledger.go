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
	mu      sync.Mutex
	entries []entry
	marks   marks
	routes  routes
	// lastDelivery has the time of the latest delivery for each queue that was ever read.
	read    map[string]time.Time
	markers int
	traced  string // the id of the last marker that the firehose reported
	waiting map[string]chan bool
}

// entry is one position of a ledger.
type entry struct {
	message    broker.Message
	gone       bool // messages may have been lost at this position
	unroutable bool
	sent       *sent // nil for a gap
}

// handle processes one message from the observer's queue.
func (l *ledger) take(d amqp.Delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.Exchange != traceExchange {
		if come := l.waiting[d.MessageId]; come != nil {
			come <- l.traced == d.MessageId
			delete(l.waiting, d.MessageId)
		}
		return
	}
	if queue, ok := strings.CutPrefix(d.RoutingKey, deliverPrefix); ok {
		l.read[queue] = time.Now()
		m, _ := traced(d)
		l.delivered(m)
		return
	}
	m, queues := traced(d)
	if m.Topic == observerQueue {
		l.traced = first(m.Header["message-id"])
		return
	}
	l.routes.note(m, queues)
	l.published(entry{message: m, unroutable: len(queues) == 0})
}

func first(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// recordGap notes that the firehose may have missed some messages.
func (l *ledger) lost() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entry{gone: true})
}

// reset empties the ledger of a virtual host that no client has published to yet.
func (l *ledger) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.read, l.marks, l.routes = nil, map[string]time.Time{}, newMarks(), newRoutes()
}

// expectMarker returns the id for a new marker message. When the marker arrives, the channel reports whether the
// firehose had reported it first.
func (l *ledger) expect() (id string, come <-chan bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markers++
	id = strconv.Itoa(l.markers)
	c := make(chan bool, 1)
	l.waiting[id] = c
	return id, c
}

// forgetMarker stops waiting for a marker.
func (l *ledger) forget(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.waiting, id)
}

// logFrom returns the ledger from a position on. It stops at the first message whose outcome is undecided, because
// a message that was returned once cannot be taken back.
func (l *ledger) from(position uint64) broker.Log {
	l.mu.Lock()
	defer l.mu.Unlock()
	log := broker.Log{Last: uint64(len(l.entries))}
	for i := max(position, 1); i <= log.Last; i++ {
		switch e := l.entries[i-1]; {
		case e.gone:
			log.Gone = append(log.Gone, i)
		case e.sent.fate == undecided:
			log.Last, log.Open = i-1, true
		case e.sent.fate == refused:
		case e.unroutable:
			log.Unroutable = append(log.Unroutable, e.message)
		default:
			log.Messages = append(log.Messages, e.message)
		}
	}
	return log
}

// lastDeliveryFrom returns when a queue last delivered a message, and whether the queue ever had a reader.
func (l *ledger) lastRead(queue string) (at time.Time, ever bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, ever = l.read[queue]
	return at, ever
}

// noteReader records that a queue has a reader.
func (l *ledger) noteReader(queue string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.read[queue]; !known {
		l.read[queue] = time.Time{}
	}
}
