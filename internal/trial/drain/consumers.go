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
	// minEventApplyTime is the minimum time that a consumer gets to apply an event that it has acknowledged.
	minEventApplyTime = time.Second
	// idleTimeBeforeForcedRedelivery is how long the consumers' effects and backlog must stay unchanged before the
	// harness forces a redelivery.
	idleTimeBeforeForcedRedelivery = 500 * time.Millisecond
	// shortAckTimeout is the minimum time between a delivery and its forced redelivery. For comparison, the default
	// acknowledgement timeout of client libraries is 30 seconds.
	shortAckTimeout = time.Second
)

// consumerTimers holds the start times of the timers that a [Wait] runs for the consumers. A zero time means that
// the timer is not running.
type consumerTimers struct {
	// availableSince is the start of the period in which the target is healthy and all consumers are connected.
	availableSince time.Time
	// backlogEmptySince is the start of the period in which the broker holds no messages for the consumers.
	// stateWhileBacklogEmpty describes the effects and the backlog during that period. A change in either starts a new
	// period.
	backlogEmptySince      time.Time
	stateWhileBacklogEmpty string
	// messageUnackedSince is the start of the period in which a message is unacknowledged. stateWhileMessageUnacked describes
	// the effects and the backlog, which are unchanged in that period.
	messageUnackedSince      time.Time
	stateWhileMessageUnacked string
	// noProgressSince is the start of the period in which the target is healthy and the number of missing effects is
	// unchanged.
	noProgressSince    time.Time
	missingEffectCount int
	// lastUnhealthyAtForcedRedelivery identifies the unhealthy period after which the harness last forced a
	// redelivery. The value is the time at which that period ended.
	lastUnhealthyAtForcedRedelivery time.Time
}

// describeEffectsAndBacklog returns a text that changes whenever the effects or the broker's backlog change.
func (w *Wait) describeEffectsAndBacklog() string {
	return fmt.Sprint(w.Ledgers.LastSnapshot.AppliedEffects, w.Ledgers.LastSnapshot.Backlog)
}

// forceRedelivery asks the broker to redeliver the unacknowledged messages early. It asks once after each period
// in which the target was unhealthy. The trial then shows whether those messages are applied twice or never,
// without waiting for the full acknowledgement timeout. A trial with a forced redelivery cannot prove a new
// violation. It can only confirm a violation that is already proven.
func (w *Wait) forceRedelivery(ctx context.Context, lastUnhealthy time.Time, healthy bool) error {
	c, last := &w.consumerTimers, &w.Ledgers.LastSnapshot
	unacked := int64(0)
	for _, b := range last.Backlog {
		if !b.Abandoned {
			unacked += b.Unacked
		}
	}
	if w.Policy.UseFullAckTimeout || c.lastUnhealthyAtForcedRedelivery.Equal(lastUnhealthy) || unacked == 0 || !healthy || !w.Policy.HasFaults || last.LongestAckTimeout <= shortAckTimeout {
		c.messageUnackedSince = time.Time{}
		return nil
	}
	if state := w.describeEffectsAndBacklog(); c.messageUnackedSince.IsZero() || state != c.stateWhileMessageUnacked {
		c.messageUnackedSince, c.stateWhileMessageUnacked = w.Recorder.Now(), state
	}
	if w.stopwatch.Since(c.messageUnackedSince) < idleTimeBeforeForcedRedelivery {
		return nil
	}
	c.lastUnhealthyAtForcedRedelivery = lastUnhealthy
	if !w.Policy.IsRecheck {
		w.drain.ackTimeoutBeforeShortening = max(w.drain.ackTimeoutBeforeShortening, last.LongestAckTimeout, last.LongestRedeliveryBackoff)
	}
	return w.requestRedelivery(ctx, shortAckTimeout-idleTimeBeforeForcedRedelivery)
}

// updateConsumersAvailableSince starts the timer availableSince when the target is healthy and every consumer has
// connected to the broker. A consumer's startup time depends on the machine, so the timer excludes it.
func (w *Wait) updateConsumersAvailableSince() {
	c := &w.consumerTimers
	if c.availableSince.Before(w.stopwatch.TargetHealthySince) {
		c.availableSince = time.Time{}
	}
	if c.availableSince.IsZero() && (w.areConsumersConnected() || w.stopwatch.HealthyTime() > history.MaxTimeToConnect) {
		c.availableSince = w.stopwatch.RoundStart
	}
}

func (w *Wait) timeSinceConsumersAvailable() time.Duration {
	if w.consumerTimers.availableSince.IsZero() {
		return 0
	}
	return w.stopwatch.Since(w.consumerTimers.availableSince)
}

// redeliveryTimeout returns how long to wait for unacknowledged messages when no event and no effect is missing.
// The timeout is long enough for a redelivery, unless the consumer's acknowledgement timeout is too long for a
// trial. After a redelivery the timeout is longer, because a slow consumer may be about to apply the duplicate.
func (w *Wait) redeliveryTimeout() time.Duration {
	const affordable = 3 * time.Second
	timeout := 2 * w.Ledgers.LastSnapshot.LongestAckTimeout
	if !w.Policy.UseFullAckTimeout {
		timeout = min(timeout, affordable)
	}
	timeout = max(timeout, minEventApplyTime)
	if w.Ledgers.LastSnapshot.RedeliveredMessageCount > 0 {
		timeout = max(timeout, w.Policy.LostEventTimeout())
	}
	return timeout
}

// areConsumersStuck reports whether healthy consumers have stopped applying the messages that the broker holds for
// them. The consumers must have made no progress for longer than any lease, redelivery, delayed retry or timeout
// can take. This limit is shorter in a recheck. It is also shorter after a forced redelivery, because the
// violation must then be proven by another trial with UseFullAckTimeout.
func (w *Wait) areConsumersStuck(unapplied int) bool {
	c, last := &w.consumerTimers, &w.Ledgers.LastSnapshot
	if unapplied != c.missingEffectCount || c.noProgressSince.Before(w.stopwatch.TargetHealthySince) || last.HasOpenBrokerTransaction {
		c.missingEffectCount, c.noProgressSince = unapplied, w.stopwatch.RoundStart
	}
	timeout := max(wait.MinStuckConsumerTimeout, w.Policy.LostEventTimeout(), 2*last.LongestAckTimeout, w.Health.DeadConnectionTimeout(faults.Consumer))
	if w.Policy.IsRecheck || w.drain.ackTimeoutBeforeShortening > 0 {
		timeout /= wait.RecheckTimeoutDivisor
	}
	return w.stopwatch.Since(c.noProgressSince) >= timeout+last.LongestDeliveryDelay && w.timeSinceConsumersAvailable() >= wait.DeadlinesUntilLoss*w.Policy.DeadlineForLostEvent().Time &&
		!w.Instances.AnyMissedReadyTimeout(faults.Consumer) && w.Ledgers.DescribeBacklog() != ""
}

// consumersTimedOut reports whether the consumers' time to apply the events has expired. The timer runs while the
// consumers are connected, the broker holds no messages for them, and their effects do not change. The timeout is
// as long as a relay's timeout for a missing event. Consumers need this time because they may acknowledge an event
// first and apply it later from an inbox table.
func (w *Wait) consumersTimedOut(healthy bool) bool {
	c, state := &w.consumerTimers, w.describeEffectsAndBacklog()
	if !healthy || w.Instances.AnyMissedReadyTimeout(faults.Consumer) || c.availableSince.IsZero() || !w.Ledgers.IsBacklogEmpty() || state != c.stateWhileBacklogEmpty {
		c.backlogEmptySince, c.stateWhileBacklogEmpty = time.Time{}, state
		return false
	}
	if c.backlogEmptySince.IsZero() {
		c.backlogEmptySince = w.Recorder.Now()
	}
	return w.stopwatch.Since(c.backlogEmptySince) >= max(minEventApplyTime, wait.DeadlinesUntilLoss*w.Policy.DeadlineForLostEvent().Time) &&
		w.stopwatch.HealthyTime() >= w.Policy.ShortenIfRecheck(w.Health.DeadConnectionTimeout(faults.Consumer))
}
