package drain

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
)

const (
	// minApplyTime is the minimum time that a consumer gets to apply an event that it has acknowledged.
	minApplyTime = time.Second
	// forceAfter is how long nothing must change at the consumers before the harness forces a redelivery.
	forceAfter = 500 * time.Millisecond
	// forcedAckWait is the minimum time between a delivery and its forced redelivery. The clients' default
	// is 30 seconds.
	forcedAckWait = time.Second
)

// consumerTimers are the times from which a [Wait] measures the consumers. A zero time is a timer that is not running.
type consumerTimers struct {
	// availableSince is since when the target has been healthy and all consumers have been connected.
	availableSince time.Time
	// emptySince is since when the broker has held nothing, and the effects and the backlog have been emptyState.
	emptySince time.Time
	emptyState string
	// unackedSince is since when a message has been unacknowledged, and the effects and the backlog have been unackedState.
	unackedSince time.Time
	unackedState string
	// stuckSince is since when the target has been healthy and this many effects have been missing.
	stuckSince time.Time
	unapplied  int
	// forcedAfter is the end of the unhealthy period for which a redelivery was last forced.
	forcedAfter time.Time
}

// consumerState returns a text that changes whenever the effects or the broker's backlog change.
func (w *Wait) consumerState() string {
	return fmt.Sprint(w.Ledgers.Last.Applied, w.Ledgers.Last.Backlog)
}

// forceRedelivery asks the broker, once after each unhealthy period, to redeliver the unacknowledged messages
// soon. The trial then sees whether they are applied twice, or at all, without waiting as long as production
// would. The result proves no violation. It can only confirm one that is already proven.
func (w *Wait) forceRedelivery(ctx context.Context, lastUnhealthy time.Time, healthy bool) error {
	c, last := &w.consumers, &w.Ledgers.Last
	unacked := int64(0)
	for _, b := range last.Backlog {
		if !b.Abandoned {
			unacked += b.Unacked
		}
	}
	if w.Policy.FullAckWait || c.forcedAfter.Equal(lastUnhealthy) || unacked == 0 || !healthy || !w.Policy.HasFaults || last.AckWait <= forcedAckWait {
		c.unackedSince = time.Time{}
		return nil
	}
	if state := w.consumerState(); c.unackedSince.IsZero() || state != c.unackedState {
		c.unackedSince, c.unackedState = w.Recorder.Now(), state
	}
	if w.clock.Since(c.unackedSince) < forceAfter {
		return nil
	}
	c.forcedAfter = lastUnhealthy
	if !w.Policy.Recheck {
		w.drain.shortenedAckWait = max(w.drain.shortenedAckWait, last.AckWait, last.Backoff)
	}
	return w.redeliver(ctx, forcedAckWait-forceAfter)
}

// noteConsumersAvailable starts the consumers' time when the target is healthy and each of them has connected
// to the broker. The time that a consumer needs to start depends on the machine, so it does not count.
func (w *Wait) noteConsumersAvailable() {
	c := &w.consumers
	if c.availableSince.Before(w.clock.HealthySince) {
		c.availableSince = time.Time{}
	}
	if c.availableSince.IsZero() && (w.consumersConnected() || w.clock.HealthyTime() > history.MaxAbsence) {
		c.availableSince = w.clock.Now
	}
}

func (w *Wait) consumersAvailableTime() time.Duration {
	if w.consumers.availableSince.IsZero() {
		return 0
	}
	return w.clock.Since(w.consumers.availableSince)
}

// redeliveryTimeout returns how long an otherwise complete wait continues for unacknowledged messages. That is
// long enough for their redelivery, unless the consumer's acknowledgement timeout is too long for a trial.
// After a redelivery the wait is longer, because a slow consumer may be about to apply the duplicate.
func (w *Wait) redeliveryTimeout() time.Duration {
	const affordable = 3 * time.Second
	timeout := 2 * w.Ledgers.Last.AckWait
	if !w.Policy.FullAckWait {
		timeout = min(timeout, affordable)
	}
	timeout = max(timeout, minApplyTime)
	if w.Ledgers.Last.Redelivered > 0 {
		timeout = max(timeout, w.Policy.LossTimeout())
	}
	return timeout
}

// consumersStuck reports whether healthy consumers have applied none of the messages that the broker holds for
// them, for longer than any lease, redelivery, delayed retry or timeout can take. The time is shorter in a
// recheck, and after a forced redelivery, when only a trial with FullAckWait can prove the violation.
func (w *Wait) consumersStuck(unapplied int) bool {
	c, last := &w.consumers, &w.Ledgers.Last
	if unapplied != c.unapplied || c.stuckSince.Before(w.clock.HealthySince) || last.OpenTransaction {
		c.unapplied, c.stuckSince = unapplied, w.clock.Now
	}
	timeout := max(wait.MinStuckTime, w.Policy.LossTimeout(), 2*last.AckWait, w.Health.SilenceTimeout(faults.Consumer))
	if w.Policy.Recheck || w.drain.shortenedAckWait > 0 {
		timeout /= wait.RecheckDivisor
	}
	return w.clock.Since(c.stuckSince) >= timeout+last.Delay && w.consumersAvailableTime() >= wait.DeadlineFactor*w.Policy.ScaledDeadline().Time &&
		!w.Instances.AnyLate(faults.Consumer) && w.Ledgers.DescribeBacklog() != ""
}

// consumersTimedOut reports whether the consumers have had their time to apply the events. They were available,
// the broker held nothing for them, and their effects did not change, for as long as a relay gets for a missing
// event. They need that time because a consumer may acknowledge an event and apply it later from an inbox table.
func (w *Wait) consumersTimedOut(healthy bool) bool {
	c, state := &w.consumers, w.consumerState()
	if !healthy || w.Instances.AnyLate(faults.Consumer) || c.availableSince.IsZero() || !w.Ledgers.BacklogEmpty() || state != c.emptyState {
		c.emptySince, c.emptyState = time.Time{}, state
		return false
	}
	if c.emptySince.IsZero() {
		c.emptySince = w.Recorder.Now()
	}
	return w.clock.Since(c.emptySince) >= max(minApplyTime, wait.DeadlineFactor*w.Policy.ScaledDeadline().Time) &&
		w.clock.HealthyTime() >= w.Policy.Scale(w.Health.SilenceTimeout(faults.Consumer))
}
