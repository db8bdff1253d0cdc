package sqsbroker

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// ledger records the messages that were sent to the queues of a stream. It also tracks the messages that were
// received but not yet deleted. The zero value is ready to use.
type ledger struct {
	mu              sync.Mutex
	messages        []broker.Message
	knownMessageIDs map[string]bool // the message ids that the emulator has assigned
	fatalErr        error           // set once the ledger can no longer be trusted

	// inFlightByMessageID holds the received and undeleted messages by id.
	inFlightByMessageID map[string]*inFlightMessage
	// maxVisibilityTimeoutByQueue holds the longest visibility timeout that a client has asked for on each queue.
	maxVisibilityTimeoutByQueue map[string]time.Duration
}

// inFlightMessage is a message that was received and not deleted.
type inFlightMessage struct {
	queue, receiptHandle string
	receiveCount         int
}

// recordCall records a forwarded call. An error means that the call could not be parsed, or that no response came.
func (l *ledger) recordCall(c *apiCall, a *parsedResponse, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err != nil && c.isSend():
		l.fatalErr = fmt.Errorf("the outcome of a sent message is unknown: %w", err)
	case err != nil:
	case c.action == actionSend:
		l.recordSend(c, a)
	case c.action == actionReceive:
		l.recordReceive(c, a)
	case c.action == actionDelete:
		for _, i := range successfulEntries(c, a) {
			delete(l.inFlightByMessageID, l.messageIDOfReceipt(i.ReceiptHandle))
		}
	case c.action == actionChangeVisibility:
		for _, i := range successfulEntries(c, a) {
			l.recordVisibilityTimeout(c.queueName(), i)
		}
	}
}

// successfulEntries returns the entries of a call that did not fail.
func successfulEntries(c *apiCall, a *parsedResponse) []requestEntry {
	return slices.DeleteFunc(c.entries(), func(i requestEntry) bool {
		return c.isBatch && slices.ContainsFunc(a.Failed, func(p resultEntry) bool { return p.ID == i.ID })
	})
}

func (l *ledger) recordSend(c *apiCall, a *parsedResponse) {
	if l.knownMessageIDs == nil {
		l.knownMessageIDs = map[string]bool{}
	}
	for _, i := range successfulEntries(c, a) {
		id := a.MessageID
		for _, p := range a.Successful {
			if p.ID == i.ID {
				id = p.MessageID
			}
		}
		// A FIFO queue answers a duplicate with the id of the first message, and keeps only that one.
		if l.knownMessageIDs[id] {
			continue
		}
		if id != "" {
			l.knownMessageIDs[id] = true
		}
		l.messages = append(l.messages, broker.Message{
			Sequence: uint64(len(l.messages) + 1), BrokerID: id, Topic: c.queueName(), Key: i.MessageGroupID, Header: i.header(), Data: []byte(i.MessageBody), StoredAt: time.Now(),
		})
	}
}

func (l *ledger) recordReceive(c *apiCall, a *parsedResponse) {
	if l.inFlightByMessageID == nil {
		l.inFlightByMessageID = map[string]*inFlightMessage{}
	}
	if len(a.Messages) > 0 {
		l.recordVisibilityTimeout(c.queueName(), c.requestEntry)
	}
	for _, m := range a.Messages {
		h := l.inFlightByMessageID[m.MessageID]
		if h == nil {
			h = &inFlightMessage{queue: c.queueName()}
			l.inFlightByMessageID[m.MessageID] = h
		}
		h.receiptHandle = m.ReceiptHandle
		h.receiveCount++
	}
}

// recordVisibilityTimeout records the visibility timeout that a client asks for, if any.
func (l *ledger) recordVisibilityTimeout(queue string, i requestEntry) {
	if seconds, err := i.VisibilityTimeout.Int64(); err == nil {
		if l.maxVisibilityTimeoutByQueue == nil {
			l.maxVisibilityTimeoutByQueue = map[string]time.Duration{}
		}
		l.maxVisibilityTimeoutByQueue[queue] = max(l.maxVisibilityTimeoutByQueue[queue], time.Duration(seconds)*time.Second)
	}
}

// messageIDOfReceipt returns the id of the message that was last received with this receipt handle.
func (l *ledger) messageIDOfReceipt(receipt string) string {
	for id, h := range l.inFlightByMessageID {
		if h.receiptHandle == receipt {
			return id
		}
	}
	return ""
}
