package sqsbroker

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// ledger records what was sent to the queues of a stream, and what was received and not deleted. The zero value is
// ready to use.
type ledger struct {
	mu       sync.Mutex
	messages []broker.Message
	ids      map[string]bool // the message ids that the emulator has assigned
	broken   error           // set once the ledger can no longer be trusted

	// inFlight holds the received and undeleted messages by id.
	held map[string]*held
	// maxVisibility is the longest visibility timeout that a client has asked for, by queue.
	asked map[string]time.Duration
}

// inFlightMessage is a message that was received and not deleted.
type held struct {
	queue, receipt string
	times          int
}

// observe records a forwarded call. An error means that the call could not be parsed, or that no response came.
func (l *ledger) observe(c *call, a *answer, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err != nil && c.sends():
		l.broken = fmt.Errorf("it is not known what became of a message: %w", err)
	case err != nil:
	case c.action == send:
		l.sent(c, a)
	case c.action == receive:
		l.received(c, a)
	case c.action == remove:
		for _, i := range l.succeeded(c, a) {
			delete(l.held, l.find(i.ReceiptHandle))
		}
	case c.action == change:
		for _, i := range l.succeeded(c, a) {
			l.ask(c.queue(), i)
		}
	}
}

// successfulEntries returns the entries of a call that did not fail.
func (l *ledger) succeeded(c *call, a *answer) []item {
	return slices.DeleteFunc(c.items(), func(i item) bool {
		return c.batch && slices.ContainsFunc(a.Failed, func(p part) bool { return p.ID == i.ID })
	})
}

func (l *ledger) sent(c *call, a *answer) {
	if l.ids == nil {
		l.ids = map[string]bool{}
	}
	for _, i := range l.succeeded(c, a) {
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
			Sequence: uint64(len(l.messages) + 1), Stored: id, Topic: c.queue(), Key: i.MessageGroupID, Header: i.header(), Data: []byte(i.MessageBody), Time: time.Now(),
		})
	}
}

func (l *ledger) received(c *call, a *answer) {
	if l.held == nil {
		l.held = map[string]*held{}
	}
	if len(a.Messages) > 0 {
		l.ask(c.queue(), c.item)
	}
	for _, m := range a.Messages {
		h := l.held[m.MessageID]
		if h == nil {
			h = &held{queue: c.queue()}
			l.held[m.MessageID] = h
		}
		h.receipt = m.ReceiptHandle
		h.times++
	}
}

// recordVisibility records the visibility timeout that a client asks for, if any.
func (l *ledger) ask(queue string, i item) {
	if seconds, err := i.VisibilityTimeout.Int64(); err == nil {
		if l.asked == nil {
			l.asked = map[string]time.Duration{}
		}
		l.asked[queue] = max(l.asked[queue], time.Duration(seconds)*time.Second)
	}
}

// idOfReceipt returns the id of the message that was last received with this receipt handle.
func (l *ledger) find(receipt string) string {
	for id, h := range l.held {
		if h.receipt == receipt {
			return id
		}
	}
	return ""
}
