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
	// forceAfter is how long the consumers' effects and backlog must stay unchanged before the harness forces a
	// redelivery.
	forceAfter = 500 * time.Millisecond
	// forcedAckWait is the minimum time between a delivery and its forced redelivery. For comparison, the default
	// acknowledgement timeout of client libraries is 30 seconds.
	forcedAckWait = time.Second
)

// consumerTimers holds the start times of the timers that a [Wait] runs for the consumers. A zero time means that
// the timer is not running.
type consumerTimers struct {
	// availableSince is the start of the period in which the target is healthy and all consumers are connected.
	availableSince time.Time
	// emptySince is the start of the period in which the broker holds no messages for the consumers.
	// stateWhileEmpty describes the effects and the backlog, which are unchanged in that period.
	emptySince time.Time
	emptyState string
	// unackedSince is the start of the period in which a message is unacknowledged. stateWhileUnacked describes
	// the effects and the backlog, which are unchanged in that period.
	unackedSince time.Time
	unackedState string
	// stuckSince is the start of the period in which the target is healthy and the number of missing effects is
	// unchanged.
	stuckSince time.Time
	unapplied  int
	// forcedAfter is the end of the unhealthy period for which a redelivery was last forced.
	forcedAfter time.Time
}

// consumerState returns a text that changes whenever the effects or the broker's backlog change.
func (w *Wait) consumerState() string {
	return fmt.Sprint(w.Ledgers.Last.Applied, w.Ledgers.Last.Backlog)
}

// forceRedelivery asks the broker to redeliver the unacknowledged messages early. It asks once after each period
// in which the target was unhealthy. The trial then shows whether those messages are applied twice or never,
// without waiting for the full acknowledgement timeout. A trial with a forced redelivery cannot prove a new
// violation. It can only confirm a violation that is already proven.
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

// noteConsumersAvailable starts the timer availableSince when the target is healthy and every consumer has
// connected to the broker. A consumer's startup time depends on the machine, so the timer excludes it.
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

// redeliveryTimeout returns how long to wait for unacknowledged messages when no event and no effect is missing.
// The timeout is long enough for a redelivery, unless the consumer's acknowledgement timeout is too long for a
// trial. After a redelivery the timeout is longer, because a slow consumer may be about to apply the duplicate.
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

// consumersStuck reports whether healthy consumers have stopped applying the messages that the broker holds for
// them. The consumers must have made no progress for longer than any lease, redelivery, delayed retry or timeout
// can take. This limit is shorter in a recheck. It is also shorter after a forced redelivery, because the
// violation must then be proven by another trial with FullAckWait.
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

// consumersTimedOut reports whether the consumers' time to apply the events has expired. The timer runs while the
// consumers are connected, the broker holds no messages for them, and their effects do not change. The timeout is
// as long as a relay's timeout for a missing event. Consumers need this time because they may acknowledge an event
// first and apply it later from an inbox table.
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
