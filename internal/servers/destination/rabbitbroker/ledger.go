package rabbitbroker

import (
	"strconv"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// These are the prefixes of the routing keys of RabbitMQ's trace messages.
const (
	publishTracePrefix  = "publish."
	deliveryTracePrefix = "deliver."
)

// ledger records the messages that the queues of a virtual host accepted, in the order of acceptance. It combines
// RabbitMQ's trace messages (the firehose) with what the proxies see on the clients' connections.
type ledger struct {
	mu             sync.Mutex
	entries        []ledgerEntry
	traceMatcher   traceMatcher
	routingHistory routingHistory
	ownCopies      ownCopies
	// lastDeliveryByQueue holds the time of the latest delivery for each queue that has ever had a reader.
	lastDeliveryByQueue     map[string]time.Time
	sentMarkerCount         int
	lastTracedMarkerID      string // the last marker message whose trace has arrived
	waiterByMarkerID        map[string]chan bool
	unboundQueuesByExchange map[string][]string // the bindings that have failed
	inspectedQueue          string              // the queue into which the harness is looking
	restartRisks
}

// ledgerEntry is one entry of a ledger: a published message or a gap.
type ledgerEntry struct {
	message      broker.Message
	isGap        bool // the ledger may have missed messages here
	isUnroutable bool
	publication  *publication // nil for a gap
}

// handleObserverMessage processes one message from the observer's queue.
func (l *ledger) handleObserverMessage(d amqp.Delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.Exchange != traceExchange {
		if arrived := l.waiterByMarkerID[d.MessageId]; arrived != nil {
			arrived <- l.lastTracedMarkerID == d.MessageId
			delete(l.waiterByMarkerID, d.MessageId)
		}
		return
	}
	if queue, ok := strings.CutPrefix(d.RoutingKey, deliveryTracePrefix); ok {
		if queue == l.inspectedQueue {
			return
		}
		l.lastDeliveryByQueue[queue] = time.Now()
		m, _ := parseTrace(d)
		l.recordDelivery(m)
		return
	}
	m, queues := parseTrace(d)
	if m.Topic == observerQueue {
		l.lastTracedMarkerID = firstValue(m.Header["message-id"])
		return
	}
	if l.missedUnboundQueue(m.Topic, queues) {
		l.entries = append(l.entries, ledgerEntry{isGap: true})
	}
	l.routingHistory.record(m, queues)
	l.recordRouting(d, queues)
	m.ReachedOnlyHarness = l.ownCopies.isOnlyCopy(strings.TrimPrefix(d.RoutingKey, publishTracePrefix), queues)
	l.recordPublish(ledgerEntry{message: m, isUnroutable: len(queues) == 0})
}

func firstValue(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// recordPossibleTraceLoss adds an entry that says that some trace messages may have been lost.
func (l *ledger) recordPossibleTraceLoss() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, ledgerEntry{isGap: true})
}

// reset empties the ledger of a virtual host that no client has published to yet.
func (l *ledger) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.lastDeliveryByQueue, l.traceMatcher, l.routingHistory = nil, map[string]time.Time{}, newTraceMatcher(), newRoutingHistory()
}

// expectMarkerMessage returns the id for a new marker message (see observer.awaitPendingTraces). The returned channel
// receives a value when the marker message arrives. The value is true if RabbitMQ's trace of the marker arrived
// first, which shows that tracing is on.
func (l *ledger) expectMarkerMessage() (id string, arrived <-chan bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sentMarkerCount++
	id = strconv.Itoa(l.sentMarkerCount)
	c := make(chan bool, 1)
	l.waiterByMarkerID[id] = c
	return id, c
}

// stopWaitingForMarkerMessage stops waiting for the marker message with this id.
func (l *ledger) stopWaitingForMarkerMessage(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.waiterByMarkerID, id)
}

// logFrom returns the ledger's messages, starting at the given sequence number. It stops at the first message that
// the broker has neither accepted nor refused yet. The reason is that callers treat every returned message as
// final.
func (l *ledger) logFrom(position uint64) broker.Log {
	l.mu.Lock()
	defer l.mu.Unlock()
	log := broker.Log{LastSequence: uint64(len(l.entries))}
	for i := max(position, 1); i <= log.LastSequence; i++ {
		switch e := l.entries[i-1]; {
		case e.isGap:
			log.MissingSequences = append(log.MissingSequences, i)
		case e.publication.outcome == outcomeUndecided:
			log.LastSequence, log.IsIncomplete = i-1, true
		case e.publication.outcome == outcomeRefused:
		case e.isUnroutable:
			log.Unroutable = append(log.Unroutable, e.message)
		default:
			log.Messages = append(log.Messages, e.message)
		}
	}
	return log
}

// lastDeliveryTime returns when a queue last delivered a message, and whether the queue ever had a reader.
func (l *ledger) lastDeliveryTime(queue string) (at time.Time, ever bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, ever = l.lastDeliveryByQueue[queue]
	return at, ever
}

// recordQueueHasReader records that a queue has a reader.
func (l *ledger) recordQueueHasReader(queue string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.lastDeliveryByQueue[queue]; !known {
		l.lastDeliveryByQueue[queue] = time.Time{}
	}
}
