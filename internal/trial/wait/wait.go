// Package wait provides timeouts and sleep functions for all parts of a trial. A [Policy] says how long one trial
// waits for the target. The sleep functions return early when their context ends.
package wait

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

const (
	// DeadlineFactor is how many delivery deadlines must pass before a missing event counts as lost,
	// unless other evidence proves the loss earlier.
	DeadlineFactor = 10
	// RecheckDivisor is the number by which a recheck divides its timeouts. A recheck is a trial that only tests
	// whether an already proven violation happens again.
	RecheckDivisor = 5
	// BackoffFactor is used to compute the minimum wait after an outage: the length of the outage times this
	// factor. A client with exponential backoff can pause for a few times the length of the outage before it
	// retries.
	BackoffFactor = 3
	// MinDialTime is the minimum wait for a relay that is still connecting to a server. On a slow machine,
	// connecting can take longer than ten delivery deadlines if the deadline is short.
	MinDialTime = 10 * time.Second
	// MinStuckTime is the minimum wait for a consumer to apply a message that the broker holds for it.
	// The lease of a dead process usually expires within a minute.
	MinStuckTime = 80 * time.Second
)

// Policy holds the facts about one trial that decide how long its parts wait.
type Policy struct {
	// Deadline is the delivery deadline of the manifest.
	Deadline history.Promise
	// Outage is the longest time for which the scenario makes a server unreachable.
	Outage time.Duration
	// HasFaults is true if the scenario has a fault. In a fault-free trial, any misbehaviour is an error of the
	// target.
	HasFaults bool
	// Recheck is true if the trial only tests whether a proven violation happens again. FullAckWait is true if the
	// trial waits for the consumers' full acknowledgement timeout and forces no redelivery.
	Recheck, FullAckWait bool
	// DryRun is true if the trial only shows how far the target gets, and is not judged.
	DryRun bool
}

// LossTimeout returns the delivery deadline multiplied by [DeadlineFactor].
func (p Policy) LossTimeout() time.Duration { return DeadlineFactor * p.Deadline.Time }

// Scale returns the given timeout unchanged, or divided by [RecheckDivisor] if the trial is a recheck.
func (p Policy) Scale(proof time.Duration) time.Duration {
	if p.Recheck {
		return proof / RecheckDivisor
	}
	return proof
}

// ScaledDeadline returns the delivery deadline by which this trial decides that an event is lost.
func (p Policy) ScaledDeadline() history.Promise {
	return history.Promise{Polls: p.Deadline.Polls, Time: p.Scale(p.Deadline.Time)}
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

// NextPoll waits between two iterations of a polling loop, until the channel is closed or a short time has passed.
// It always sleeps a little, so that a busy target cannot turn the loop into a busy loop.
func NextPoll(ctx context.Context, changed <-chan struct{}) error {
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
