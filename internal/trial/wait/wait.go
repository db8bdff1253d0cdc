// Package wait provides timeouts and sleep functions for all parts of a trial. A [Policy] says how long one trial
// waits for the target. The sleep functions return early when their context ends.
package wait

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

const (
	// DeadlinesUntilLoss is how many delivery deadlines must pass before a missing event counts as lost,
	// unless other evidence proves the loss earlier.
	DeadlinesUntilLoss = 10
	// RecheckTimeoutDivisor is the number by which a recheck divides its timeouts. A recheck is a trial that only tests
	// whether an already proven violation happens again.
	RecheckTimeoutDivisor = 5
	// OutageBackoffFactor is used to compute the minimum wait after an outage: the length of the outage times this
	// factor. A client with exponential backoff can pause for a few times the length of the outage before it
	// retries.
	OutageBackoffFactor = 3
	// MinConnectTimeout is the minimum wait for a relay that is still connecting to a server. On a slow machine,
	// connecting can take longer than ten delivery deadlines if the deadline is short.
	MinConnectTimeout = 10 * time.Second
	// MinStuckConsumerTimeout is the minimum wait for a consumer to apply a message that the broker holds for it.
	// The lease of a dead process usually expires within a minute.
	MinStuckConsumerTimeout = 80 * time.Second
)

// Policy holds the facts about one trial that decide how long its parts wait.
type Policy struct {
	// DeliveryDeadline is the delivery deadline of the manifest.
	DeliveryDeadline history.Promise
	// LongestOutage is the longest time for which the scenario makes a server unreachable.
	LongestOutage time.Duration
	// HasFaults is true if the scenario has a fault. In a fault-free trial, any misbehaviour is an error of the
	// target.
	HasFaults bool
	// IsRecheck is true if the trial only tests whether a proven violation happens again. UseFullAckTimeout is true if the
	// trial waits for the consumers' full acknowledgement timeout and forces no redelivery.
	IsRecheck, UseFullAckTimeout bool
	// IsDryRun is true if the trial only checks the target's setup, and gets no verdict.
	IsDryRun bool
}

// LostEventTimeout returns the delivery deadline multiplied by [DeadlinesUntilLoss].
func (p Policy) LostEventTimeout() time.Duration { return DeadlinesUntilLoss * p.DeliveryDeadline.Time }

// ShortenIfRecheck returns the given timeout unchanged, or divided by [RecheckTimeoutDivisor] if the trial is a
// recheck.
func (p Policy) ShortenIfRecheck(proof time.Duration) time.Duration {
	if p.IsRecheck {
		return proof / RecheckTimeoutDivisor
	}
	return proof
}

// DeadlineForLostEvent returns the delivery deadline that this trial uses to decide whether an event is lost.
func (p Policy) DeadlineForLostEvent() history.Promise {
	return history.Promise{Polls: p.DeliveryDeadline.Polls, Time: p.ShortenIfRecheck(p.DeliveryDeadline.Time)}
}

// Sleep waits for d. It returns the context's error if the context ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// UntilNextPoll waits between two iterations of a polling loop, until the channel is closed or a short time has
// passed. The function always sleeps a little, so that heavy traffic cannot make the loop use a whole CPU.
func UntilNextPoll(ctx context.Context, changed <-chan struct{}) error {
	const minPause, maxPause = 2 * time.Millisecond, 25 * time.Millisecond
	if err := Sleep(ctx, minPause); err != nil {
		return err
	}
	select {
	case <-changed:
	case <-time.After(maxPause):
	case <-ctx.Done():
	}
	return ctx.Err()
}
