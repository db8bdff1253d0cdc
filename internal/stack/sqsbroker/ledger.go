package sqsbroker

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// ledger records the messages that were sent to the queues of a stream. It also tracks the messages that were
// received but not yet deleted. The zero value is ready to use.
type ledger struct {
	mu       sync.Mutex
	messages []broker.Message
	ids      map[string]bool // the message ids that the emulator has assigned
	broken   error           // set once the ledger can no longer be trusted

	// inFlight holds the received and undeleted messages by id.
	inFlight map[string]*inFlightMessage
	// maxVisibilityByQueue holds the longest visibility timeout that a client has asked for on each queue.
	maxVisibility map[string]time.Duration
}

// inFlightMessage is a message that was received and not deleted.
type inFlightMessage struct {
	queue, receipt string
	receiveCount   int
}

// observe records a forwarded call. An error means that the call could not be parsed, or that no response came.
func (l *ledger) observe(c *call, a *answer, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err != nil && c.isSend():
		l.broken = fmt.Errorf("the outcome of a sent message is unknown: %w", err)
	case err != nil:
	case c.action == actionSend:
		l.recordSend(c, a)
	case c.action == actionReceive:
		l.recordReceive(c, a)
	case c.action == actionDelete:
		for _, i := range l.successfulEntries(c, a) {
			delete(l.inFlight, l.idOfReceipt(i.ReceiptHandle))
		}
	case c.action == actionChangeVisibility:
		for _, i := range l.successfulEntries(c, a) {
			l.recordVisibility(c.queue(), i)
		}
	}
}

// successfulEntries returns the entries of a call that did not fail.
func (l *ledger) successfulEntries(c *call, a *answer) []requestEntry {
	return slices.DeleteFunc(c.entries(), func(i requestEntry) bool {
		return c.batch && slices.ContainsFunc(a.Failed, func(p resultEntry) bool { return p.ID == i.ID })
	})
}

func (l *ledger) recordSend(c *call, a *answer) {
	if l.ids == nil {
		l.ids = map[string]bool{}
	}
	for _, i := range l.successfulEntries(c, a) {
		id := a.MessageID
		for _, p := range a.Successful {
			if p.ID == i.ID {
				id = p.MessageID
			}
		}
		// A FIFO queue answers a duplicate with the id of the first message, and keeps only that one.
		if l.ids[id] {
			continue
		}
		if id != "" {
			l.ids[id] = true
		}
		l.messages = append(l.messages, broker.Message{
			Sequence: uint64(len(l.messages) + 1), BrokerID: id, Topic: c.queue(), Key: i.MessageGroupID, Header: i.header(), Data: []byte(i.MessageBody), Time: time.Now(),
		})
	}
}

func (l *ledger) recordReceive(c *call, a *answer) {
	if l.inFlight == nil {
		l.inFlight = map[string]*inFlightMessage{}
	}
	if len(a.Messages) > 0 {
		l.recordVisibility(c.queue(), c.requestEntry)
	}
	for _, m := range a.Messages {
		h := l.inFlight[m.MessageID]
		if h == nil {
			h = &inFlightMessage{queue: c.queue()}
			l.inFlight[m.MessageID] = h
		}
		h.receipt = m.ReceiptHandle
		h.receiveCount++
	}
}

// recordVisibility records the visibility timeout that a client asks for, if any.
func (l *ledger) recordVisibility(queue string, i requestEntry) {
	if seconds, err := i.VisibilityTimeout.Int64(); err == nil {
		if l.maxVisibility == nil {
			l.maxVisibility = map[string]time.Duration{}
		}
		l.maxVisibility[queue] = max(l.maxVisibility[queue], time.Duration(seconds)*time.Second)
	}
}

// idOfReceipt returns the id of the message that was last received with this receipt handle.
func (l *ledger) idOfReceipt(receipt string) string {
	for id, h := range l.inFlight {
		if h.receipt == receipt {
			return id
		}
	}
	return ""
}
