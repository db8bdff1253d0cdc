package rabbitbroker

import (
	"strconv"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// What the routing keys of the firehose begin with.
const (
	publishPrefix = "publish."
	deliverPrefix = "deliver."
)

// ledger is what the queues of a virtual host took, in the order in which they did, as the
// firehose and the clients' connections tell.
type ledger struct {
	mu      sync.Mutex
	entries []entry
	marks   marks
	routes  routes
	// read are the queues from which something was delivered, and when last.
	read    map[string]time.Time
	markers int
	traced  string // the marker that the firehose has told of last
	waiting map[string]chan bool
}

// entry is one position of a ledger.
type entry struct {
	message    broker.Message
	gone       bool // something may have been here
	unroutable bool
	sent       *sent // nil of what is gone
}

// take takes a message of the observer's queue.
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

// lost notes that something may have been published that was not told.
func (l *ledger) lost() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entry{gone: true})
}

// reset empties the ledger of a virtual host that nobody has published to.
func (l *ledger) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.read, l.marks, l.routes = nil, map[string]time.Time{}, newMarks(), newRoutes()
}

// expect names a new marker. When it has come, the channel says whether the
// firehose had told of it before.
func (l *ledger) expect() (id string, come <-chan bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markers++
	id = strconv.Itoa(l.markers)
	c := make(chan bool, 1)
	l.waiting[id] = c
	return id, c
}

// forget gives up the wait for a marker.
func (l *ledger) forget(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.waiting, id)
}

// from returns the ledger from a position on, up to the first message whose fate is undecided: what was
// read is not taken back.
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

// lastRead is when something was last delivered from a queue.
func (l *ledger) lastRead(queue string) (at time.Time, ever bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, ever = l.read[queue]
	return at, ever
}

// noteReader notes that a queue has somebody who takes from it.
func (l *ledger) noteReader(queue string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.read[queue]; !known {
		l.read[queue] = time.Time{}
	}
}
