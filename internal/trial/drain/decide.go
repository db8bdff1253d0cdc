package drain

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
)

// decideWhetherDone reports whether the wait for the outbox can end. It writes the evidence for that decision into
// the parameter out.
func (w *Wait) decideWhetherDone(ctx context.Context, out *properties.Drain, healthy bool) (bool, error) {
	if waits, err := w.mustWaitForPreparedTransaction(ctx, healthy); waits || err != nil {
		return false, err
	}
	missing, unapplied := w.Ledgers.CountMissingEventsAndEffects()
	// An event that has missed its delivery deadline stays overdue, even though each new wait starts a new
	// deadline.
	overdue := &w.drain.IsDeliveryOverdue
	overdue.Store(missing+unapplied > 0 && (overdue.Load() || max(out.Time, w.Health.CrashLoop().LongestDuration) > w.Policy.DeliveryDeadline.Time))
	if w.stopwatch.RoundStart.Sub(w.lastDebugLogAt) > time.Second {
		w.lastDebugLogAt = w.stopwatch.RoundStart
		w.Log.Debug("draining", "missing", missing, "unapplied", unapplied, "polls", out.Polls, "time", out.Time,
			"healthy", out.Healthy, "backlog", w.Ledgers.LastSnapshot.Backlog, "pending", w.Ledgers.LastSnapshot.PendingCount, "relays in flight", w.relays.requestsInFlight(),
			"silence", w.stopwatch.Since(w.Recorder.Activity.RelayStats().LastExchangeAt))
	}
	budget := w.overallTimeout()
	if missing == 0 {
		w.outboxEmptySince = time.Time{}
		endless, checkAgainIn := w.findEndlessDuplicates()
		if endless != "" {
			out.Basis, out.Restless = properties.BasisComplete, endless
			return true, nil
		}
		if unapplied == 0 && checkAgainIn > 0 && !w.stopwatch.Expired(budget) {
			return false, wait.Sleep(ctx, checkAgainIn)
		}
		if unapplied == 0 {
			if out.Basis = properties.BasisComplete; healthy && w.isTargetIdle(*out) {
				return w.confirmOutboxDrained(ctx, budget)
			}
			if out.Time <= 2*budget {
				return false, nil
			}
			out.Basis = properties.BasisNone
			out.Why = fmt.Sprintf("every event and effect arrived, but the relays and consumers did not become idle within %v: a duplicate may still have been due", 2*budget)
			w.Recorder.AddProblem(out.Why) // without this problem the trial would pass, because the ledgers are complete
			return true, nil
		}
		if w.areConsumersStuck(unapplied) {
			out.Basis, out.Stuck, out.Grace = properties.BasisComplete, w.stopwatch.Since(w.consumerTimers.noProgressSince), w.Ledgers.DescribeBacklog()
			return true, nil
		}
		if w.consumersTimedOut(healthy) {
			out.Basis, out.Consumers = properties.BasisComplete, true
			out.Grace = "the broker held nothing for the consumers, and their time to apply the events had passed"
			return true, nil
		}
	} else if basis := w.evidenceOfLostEvent(*out, healthy); basis != "" {
		out.Basis = basis
		out.Consumers = w.consumersTimedOut(healthy)
		if unapplied == 0 || out.Consumers || w.stopwatch.Elapsed() > budget {
			return true, nil
		}
	}
	return w.shouldGiveUp(out, budget, missing, unapplied), nil
}

// overallTimeout returns the maximum duration of the wait. After this time the wait ends, and the verdict is unknown.
func (w *Wait) overallTimeout() time.Duration {
	// With the default settings of client libraries, the broker aborts the open transaction of a dead client after
	// a minute.
	const openTransactionTimeout = 70 * time.Second
	last := &w.Ledgers.LastSnapshot
	budget := max(minOverallTimeout, 20*w.Policy.DeliveryDeadline.Time, 3*last.LongestAckTimeout) + w.Instances.LongestReadyTimeout() + w.Health.CrashLoop().LongestDuration
	if last.HasOpenBrokerTransaction {
		budget += openTransactionTimeout
	}
	return budget + min(last.LongestDeliveryDelay, ledger.MaxRedeliveryDelay) + w.Health.DeadConnectionTimeout(w.PublisherRole) + w.Health.DeadConnectionTimeout(faults.Consumer)
}

// shouldGiveUp reports whether the wait must end without a result, and writes the reason into out.
func (w *Wait) shouldGiveUp(out *properties.Drain, budget time.Duration, missing, unapplied int) bool {
	elapsed, stuckSince := w.stopwatch.Elapsed(), w.consumerTimers.noProgressSince
	switch {
	case !out.Healthy && out.Time > max(history.MinTimeWithoutTraffic, w.Policy.LostEventTimeout()) && !w.Recorder.Activity.RelayStats().HasAnyExchange:
		out.Why = "no relay has talked to Postgres or to the broker through its proxy: the relay is not running correctly, or it does not use the addresses that the harness gave it" + w.Instances.DescribeProblems()
	case w.stopwatch.TooManyStalls():
		out.Why = fmt.Sprintf("the harness stalled many times for more than %v: the machine is too busy", history.StallThreshold)
	// The timer that detects a stuck consumer restarts with each new effect, and at the end of a fault.
	case elapsed > budget && (stuckSince.IsZero() || w.stopwatch.Since(stuckSince) > budget || elapsed > 2*budget):
		out.Why = fmt.Sprintf("after %v, %d orders had no event and %d effects were missing, and no evidence shows why", budget, missing, unapplied) + w.Instances.DescribeProblems()
		if needed := wait.DeadlinesUntilLoss * w.Policy.DeliveryDeadline.Polls; missing > 0 && out.Polls > 1 && out.Polls < needed {
			out.Why += fmt.Sprintf("; the relay polled %d times, and proving a loss takes %d polls: shorten its interval, or lower drain.polls", out.Polls, needed)
		}
		out.Grace = w.Ledgers.DescribeBacklog()
	default:
		return false
	}
	out.Basis = properties.BasisNone
	return true
}

// isTargetIdle reports whether the relays are idle and the broker holds no messages for the consumers. Call it when
// no event and no effect is missing. The wait continues until this state because a duplicate can arrive after all
// events are complete. If a row stays pending forever, or a request is never answered, the delivery deadline ends
// the wait.
func (w *Wait) isTargetIdle(out properties.Drain) bool {
	tally, deadline, pending := w.Recorder.Activity.RelayStats(), w.Policy.DeliveryDeadline, w.Ledgers.LastSnapshot.PendingCount
	silence, minSilence := w.stopwatch.Since(tally.LastExchangeAt), max(history.MinTimeWithoutTraffic, deadline.Time)
	// If the relay does not poll, only the elapsed time shows that the deadline has passed. The limit is generous,
	// because a slow machine needs longer to start and to run the relay.
	long := max(history.MinTimeWithoutTraffic, 3*deadline.Time)
	deadlinePassed := out.Time > deadline.Time && (out.Polls >= deadline.Polls ||
		min(silence, out.Time) > minSilence || out.Time > long && w.relayUptime() > long)
	idle := w.relays.requestsInFlight() == 0 && (tally.IdlePollsSinceWork > 0 || silence > relayIdleTime)
	if pending != nil {
		idle = w.relays.requestsInFlight() == 0 && *pending == 0
	}
	final := w.phase != betweenSteps
	switch applyDelay := w.ConsumerApplyDelay; {
	case final && !deadlinePassed && w.drain.HasUnfiredFault():
		return false // the unfired fault may be set to fire at a later idle poll
	case !(w.relays.haveBegunWork() && w.relays.haveResumedWork()) && min(out.Time, w.relayUptime()) < minSilence:
		return false
	case final && pending == nil && w.Recorder.Activity.RelayMayRepublish(!w.Policy.HasFaults) && out.Time < deadline.Time:
		return false // an event that is published but not marked as sent will be published again
	case final && !w.lastRowClaimAt.IsZero() && w.stopwatch.Since(w.lastRowClaimAt) < deadline.Time:
		return false
	case final && applyDelay > 0 && w.stopwatch.Since(w.Recorder.Deliveries.LastDeliveryTime()) < max(minEventApplyTime, deadline.Time, 2*applyDelay):
		return false // a consumer with an inbox table handles a duplicate only when it next reads that table
	}
	return (idle || deadlinePassed) && (w.Ledgers.IsBacklogEmpty() || w.timeSinceConsumersAvailable() > w.redeliveryTimeout())
}

// confirmOutboxDrained makes two last checks before a wait ends as complete. First, no backend of a dead process may
// still have an open transaction. Second, a new read of the ledgers must show the events and effects of every
// committed order.
func (w *Wait) confirmOutboxDrained(ctx context.Context, budget time.Duration) (bool, error) {
	if !w.Policy.HasFaults || w.stopwatch.Elapsed() > budget {
		return true, nil
	}
	if orphan, err := w.Connections.HasOrphanTransaction(ctx); err != nil || orphan {
		return false, err
	}
	if err := w.Ledgers.ReadNow(ctx); err != nil {
		return false, err
	}
	missing, unapplied := w.Ledgers.CountMissingEventsAndEffects()
	return missing == 0 && unapplied == 0, nil
}

// evidenceOfLostEvent returns the kind of evidence that a missing event is lost, or an empty string if there is no
// evidence yet. The manifest's `pending` query must normally return 0 for ten delivery deadlines. One deadline is
// enough only in a recheck. The long wait is needed because the query can easily overlook rows that a relay has
// claimed. If that relay has died, another relay publishes the rows when their lease expires.
func (w *Wait) evidenceOfLostEvent(out properties.Drain, healthy bool) properties.Basis {
	deadline, tally, last := w.Policy.DeadlineForLostEvent(), w.Recorder.Activity.RelayStats(), &w.Ledgers.LastSnapshot
	empty := last.PendingCount != nil && *last.PendingCount == 0 && w.relays.publishesInFlight() == 0 &&
		len(last.BrokerLog) == w.previousBrokerLogLength && tally.LastWorkAt.Equal(w.previousRelayWorkAt)
	w.previousBrokerLogLength, w.previousRelayWorkAt = len(last.BrokerLog), tally.LastWorkAt
	if !empty || !healthy || !out.Healthy {
		w.outboxEmptySince = time.Time{}
	} else if w.outboxEmptySince.IsZero() {
		w.outboxEmptySince, w.idlePollsBeforeOutboxEmpty = w.Recorder.Now(), tally.IdlePolls
	}
	// An open transaction on the broker may hide the missing event.
	if !out.Healthy || last.HasOpenBrokerTransaction || out.Time < w.Policy.ShortenIfRecheck(w.Health.DeadConnectionTimeout(w.PublisherRole)) {
		return ""
	}
	timeout := wait.DeadlinesUntilLoss * deadline.Time
	if !w.outboxEmptySince.IsZero() {
		emptyFor := w.stopwatch.Since(w.outboxEmptySince)
		enoughForRecheck := w.Policy.IsRecheck && emptyFor >= deadline.Time && tally.IdlePolls-w.idlePollsBeforeOutboxEmpty >= deadline.Polls
		if (emptyFor >= timeout || enoughForRecheck) && w.relayUptime() >= deadline.Time {
			return properties.BasisPendingZero
		}
	}
	timeout = max(timeout, wait.OutageBackoffFactor*w.Policy.LongestOutage)
	if !w.Policy.IsRecheck && w.stopwatch.Since(tally.LastConnectAt) < timeout {
		timeout = max(timeout, wait.MinConnectTimeout)
	}
	// waitProgressForChecker reads the whole history, so the cheap conditions come first.
	if out.Time >= timeout && w.relayUptime() >= timeout && w.waitProgressForChecker(out).WhyWaitIsTooShort() == history.WaitIsLongEnough {
		return properties.BasisPromise
	}
	return ""
}

// waitProgressForChecker returns the data that the property checker will see if the wait ends now. The checker measures
// the waiting time backwards from the end of the current polling round. That end is not known yet, so the result
// includes a margin for the longest possible round.
func (w *Wait) waitProgressForChecker(out properties.Drain) history.WaitProgress {
	return history.WaitProgress{
		Events: w.Recorder.History(), Stalls: w.stopwatch.Stalls, At: w.stopwatch.RoundStart.Sub(w.Recorder.StartTime), Publisher: w.PublisherRole,
		DeliveryDeadline: w.Policy.DeadlineForLostEvent(), HealthyTime: out.Time, IdlePollCount: out.Polls, StartTimeMargin: history.StallThreshold,
	}
}

// relayUptime returns how long all relays have been able to work after their start.
func (w *Wait) relayUptime() time.Duration {
	return history.TimeAtWork(w.Recorder.History(), w.stopwatch.Stalls, w.PublisherRole, w.stopwatch.RoundStart.Sub(w.Recorder.StartTime))
}

// findEndlessDuplicates returns the id of an event that the relays keep publishing forever, or an empty string. If
// a relay has recently published a duplicate or is about to publish one, the second result is the delay until the
// next check. The check runs only at the end of a segment.
func (w *Wait) findEndlessDuplicates() (endless string, checkAgainIn time.Duration) {
	const (
		// minDuration is how long the duplicates must continue before they count as endless. A correct relay may
		// rescan the last few seconds for late commits, and publish those events again.
		minDuration = 15 * time.Second
		// After this many duplicates the history is almost full. The duplicates then count as endless if they have
		// continued for one delivery deadline.
		flood = recorder.MaxEvents / 40
		// readInterval is the pause between two reads of the broker's log while the log grows. Each read adds the
		// whole log to the history.
		readInterval = 250 * time.Millisecond
	)
	if w.phase != endOfSegment {
		return "", 0
	}
	deadline, timeout := w.Policy.DeliveryDeadline.Time, w.Policy.ShortenIfRecheck(max(minDuration, w.Policy.LostEventTimeout()))
	streaks, duplicates, unmarked := w.Recorder.Activity.RepeatedPublishes()
	most := history.MinFailedAttempts - 1
	for _, s := range streaks {
		// A row that is not marked as sent is published again when its lease expires. The lease expires within the
		// delivery deadline.
		due := s.WasAlreadyInBrokerLog && unmarked
		if pending := w.Ledgers.LastSnapshot.PendingCount; pending != nil {
			due = *pending > 0
		}
		if s.DuplicateCount == 0 && !due || w.stopwatch.Since(s.LastPublishAt) > max(deadline, 3*s.LastPublishInterval) {
			continue
		}
		if checkAgainIn = max(checkAgainIn, time.Millisecond); s.DuplicateCount > 0 {
			checkAgainIn = readInterval
		}
		duration := min(w.stopwatch.Since(s.FirstPublishAt), w.stopwatch.HealthyTime()) - w.stopwatch.Since(s.LastPublishAt)
		if s.DuplicateCount > most && (duration >= timeout || duration >= deadline && duplicates >= flood) {
			endless, most = s.EventID, s.DuplicateCount
		}
	}
	return endless, checkAgainIn
}
