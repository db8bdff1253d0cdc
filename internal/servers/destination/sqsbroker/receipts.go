package sqsbroker

import (
	"context"
	"maps"
	"sync"
	"time"
)

// receiptTracker remembers the receipt handles that clients have received, so that the gateway can treat them as
// SQS does. The emulator accepts exactly the newest handle of a message that still exists. SQS differs:
//
//   - It lets a client delete a message twice, and an SDK does so when a response is lost.
//   - A standard queue accepts a delete with the handle of an earlier delivery, although it may keep the message.
//   - A FIFO queue refuses a delete once the visibility timeout has passed, even if nobody has received the
//     message again.
//
// The zero value is ready to use.
type receiptTracker struct {
	mu              sync.Mutex
	receiptByHandle map[queueScopedID]*receipt
	newestByMessage map[queueScopedID]*receipt
}

// receipt is one delivery of a message.
type receipt struct {
	// expiresAt is the end of the visibility timeout that the client has asked for. It is zero if the handle does
	// not expire: in a standard queue, and after it has deleted its message.
	expiresAt time.Time
	// wasCutShort means that the harness has forced a redelivery, of which the client knows nothing.
	wasCutShort bool
}

func (r *receipt) hasExpired() bool { return !r.expiresAt.IsZero() && !time.Now().Before(r.expiresAt) }

// queueScopedID is a map key that combines a queue's name with an id that is unique only within that queue.
type queueScopedID struct{ queue, id string }

// recordReceipts updates the receipts after a successful call.
func (d *gateway) recordReceipts(ctx context.Context, c *apiCall, a *parsedResponse) {
	if c.action != actionReceive {
		d.receipts.recordUse(c, a)
		return
	}
	var expiresAt time.Time
	if len(a.Messages) > 0 && isFIFO(c.queueName()) {
		// Without a known timeout the handles do not expire, so that no delete is refused by mistake.
		if timeout, err := d.visibilityTimeoutOf(ctx, c); err == nil {
			expiresAt = time.Now().Add(timeout)
		}
	}
	d.receipts.recordDeliveries(c.queueName(), a.Messages, expiresAt)
}

// visibilityTimeoutOf returns the timeout that a ReceiveMessage call asks for, or else that of its queue.
func (d *gateway) visibilityTimeoutOf(ctx context.Context, c *apiCall) (time.Duration, error) {
	if seconds, err := c.VisibilityTimeout.Int64(); err == nil {
		return time.Duration(seconds) * time.Second, nil
	}
	state, err := d.emulatorClient.queueState(ctx, c.QueueURL)
	return time.Duration(state.VisibilityTimeoutSeconds) * time.Second, err
}

func (r *receiptTracker) recordDeliveries(queue string, received []resultEntry, expiresAt time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.receiptByHandle == nil {
		r.receiptByHandle, r.newestByMessage = map[queueScopedID]*receipt{}, map[queueScopedID]*receipt{}
	}
	for _, m := range received {
		message, next := queueScopedID{queue, m.MessageID}, &receipt{expiresAt: expiresAt}
		if earlier := r.newestByMessage[message]; earlier != nil && isFIFO(queue) && !earlier.wasCutShort {
			earlier.expiresAt = time.Now()
		}
		r.newestByMessage[message], r.receiptByHandle[queueScopedID{queue, m.ReceiptHandle}] = next, next
	}
}

// recordUse records that a client has deleted messages or changed their visibility timeout.
func (r *receiptTracker) recordUse(c *apiCall, a *parsedResponse) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, entry := range successfulEntries(c, a) {
		used := r.receiptByHandle[queueScopedID{c.queueName(), entry.ReceiptHandle}]
		switch seconds, err := entry.VisibilityTimeout.Int64(); {
		case used == nil || used.expiresAt.IsZero():
		case c.action == actionDelete:
			used.expiresAt = time.Time{}
		case c.action == actionChangeVisibility && err == nil:
			used.expiresAt = time.Now().Add(time.Duration(seconds) * time.Second)
		}
	}
}

func (r *receiptTracker) noteForcedRedelivery(queue, handle string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.receiptByHandle[queueScopedID{queue, handle}]; known != nil {
		known.wasCutShort = true
	}
}

func (r *receiptTracker) forgetQueues(match func(queue string) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	inQueue := func(in queueScopedID, _ *receipt) bool { return match(in.queue) }
	maps.DeleteFunc(r.receiptByHandle, inQueue)
	maps.DeleteFunc(r.newestByMessage, inQueue)
}

// expiredHandles returns the handles of a call whose visibility timeout has passed.
func (r *receiptTracker) expiredHandles(c *apiCall) []string {
	return r.handlesOf(c, (*receipt).hasExpired)
}

// acceptedHandles returns the handles of a call that must succeed even if the emulator refuses them.
func (r *receiptTracker) acceptedHandles(c *apiCall) []string {
	return r.handlesOf(c, func(known *receipt) bool {
		return !known.hasExpired() && (c.action == actionDelete || known.wasCutShort)
	})
}

func (r *receiptTracker) handlesOf(c *apiCall, match func(*receipt) bool) (handles []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, entry := range c.entries() {
		if known := r.receiptByHandle[queueScopedID{c.queueName(), entry.ReceiptHandle}]; known != nil && match(known) {
			handles = append(handles, entry.ReceiptHandle)
		}
	}
	return handles
}
