package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// awaitRest adds the reasons to wait although nothing is missing. A duplicate can arrive after all events are
// complete, and a consumer may apply it.
func (w waitRules) awaitRest(q Question) {
	w.awaitHealth("")
	w.awaitRuns()
	w.awaitOpenTransactions(q.Purpose != ForNextStep)
	w.addFor(RelayResumes, w.publisher, w.resumeEnd())
	w.addFor(RelayAtWork, w.publisher, w.workEnd(q))
	w.add(Redelivery, w.noun.String(), w.redeliveriesEnd(q.Purpose))
	if q.Purpose == ForNextStep {
		return
	}
	w.addFor(Duplicate, w.publisher, w.duplicatesEnd(q.Purpose))
	w.addFor(SecondRun, w.publisher, w.secondRunsEnd())
	w.awaitPoison()
	if q.HasUnfiredFault {
		w.addFor(UnfiredFault, w.publisher, w.restDeadlineEnd())
	}
	if delay := w.consumers.applyDelay; delay > 0 {
		w.addFor(Inbox, faults.Consumer, max(w.consumers.lastEventAt, w.health.lastStallEnd)+max(applyTime, w.Limits.Deadline.Time, 2*delay))
	}
}

// awaitHealth also waits for the role that owes something, if it has missed its readiness timeout.
func (w waitRules) awaitHealth(owing faults.Role) {
	why := w.health.whyUnhealthy(w.now, w.Limits.DryRun)
	if why == "" && w.health.isStarting(owing) {
		why = "the " + string(owing) + " is not ready"
	}
	if why != "" {
		w.add(Unhealthy, why, Indefinitely)
	}
}

// awaitOpenTransactions waits for those that may hide a missing event, or add an order after the last reading. The target gets as much
// time to end a prepared transaction as to publish an event.
func (w waitRules) awaitOpenTransactions(includesPrepared bool) {
	where, end := "database", Indefinitely
	switch l := &w.ledgers; {
	case l.isAnythingMissing() && l.hasOpenBrokerTransaction:
		where = w.noun.String()
	case !l.isAnythingMissing() && l.transactions.Orphaned > 0:
	case includesPrepared && l.transactions.Prepared > 0:
		end = max(l.preparedSince, w.calmSince(w.now)) + max(connectTime, w.Limits.TenDeadlines())
	default:
		return
	}
	w.add(OpenTransaction, where, end)
}

// resumeEnd covers a relay that only looks idle, because it is still starting on a slow machine.
func (w waitRules) resumeEnd() time.Duration {
	isAway := func(in *relay) bool { return !in.hasBegunWork(w.Limits.ConnectsOnDemand) || !in.hasResumed() }
	if w.schedule != nil || !w.relays.any(isAway) {
		return 0
	}
	return max(w.calmSince(w.now), w.health.atWorkSince(w.publisher)) + max(quietTime, w.Limits.Deadline.Time)
}

// workEnd returns when the relays have nothing left to do. If a row stays pending forever, or a request is never answered, that
// is after the delivery deadline.
func (w waitRules) workEnd(q Question) time.Duration {
	relays, pending := &w.relays, w.ledgers.pendingBesidePoison()
	switch {
	case pending != nil && *pending > 0:
		return w.restDeadlineEnd()
	case q.IdleAt > relays.lastWorkAt || w.ledgers.poison.isOnlyRetrying:
		return 0
	case relays.hasOpenRequest():
		return w.restDeadlineEnd()
	case pending == nil && !relays.hasIdlePollSinceWork:
		return min(w.restDeadlineEnd(), max(relays.lastExchangeAt, w.health.lastStallEnd)+idleTime)
	}
	return 0
}

// restDeadlineEnd returns when one delivery deadline is over, in a wait in which nothing is missing. If the relays do
// not poll, only the time can show that. It is then generous, because a slow machine needs longer to run a relay.
func (w waitRules) restDeadlineEnd() time.Duration {
	since, deadline := max(w.calmSince(w.now), w.ledgers.events.changedAt), w.Limits.Deadline // a late event has yet to be marked
	if w.schedule != nil || w.relays.polls.countSince(since) >= deadline.Polls {
		return since + deadline.Time
	}
	return min(
		max(since, w.relays.lastExchangeAt)+max(quietTime, deadline.Time),
		max(since, w.health.atWorkSince(w.publisher))+max(quietTime, 3*deadline.Time))
}

// duplicatesEnd covers the duplicates that the relays' traffic announces.
func (w waitRules) duplicatesEnd(purpose Purpose) (end time.Duration) {
	d, deadline := &w.relays.duplicates, w.Limits.Deadline.Time
	if isUnmarked := len(d.interrupted) > 0 || !w.Limits.HasFaults && len(d.unmarkedByRelay) > 0; isUnmarked && w.ledgers.pendingBesidePoison() == nil {
		end = w.calmSince(w.now) + deadline
	}
	if at, found := d.lastClaimBeforeFirstPublish(); found {
		end = max(end, max(at, w.health.lastStallEnd)+deadline)
	}
	if purpose == ForVerdict {
		end = max(end, w.pollAfterOutageEnd())
		for _, s := range d.streaks {
			end = max(end, w.streakEnd(s))
		}
	}
	return end
}

// pollAfterOutageEnd waits for a poll that finds nothing. A row that has failed may be sent again although it is no longer pending.
// Only a trial with an outage can afford a whole poll.
func (w waitRules) pollAfterOutageEnd() time.Duration {
	polls := &w.relays.polls
	if !w.doesPublisherPoll() || w.health.longestOutage < faults.MinShortOutage || polls.lastIdleAt > w.relays.lastPublishAt {
		return 0
	}
	longest := slowTimerTime
	if w.clock.skipped > w.health.longestOutage/2 {
		longest = longestPoll + slowTimerTime
	}
	return w.ledgers.events.changedAt + min(2*polls.lastPause(), longest)
}

// redeliveriesEnd covers the messages that the broker still holds, unless the consumers' acknowledgement timeout is too long for
// a trial. After a redelivery it lies later, because a slow consumer may be about to apply the duplicate.
func (w waitRules) redeliveriesEnd(purpose Purpose) (end time.Duration) {
	if purpose == ForVerdict {
		_, end, _ = w.requeuedEvent(w.now)
	}
	if w.ledgers.isBacklogEmpty() || w.ledgers.handlers.exist() {
		return end
	}
	timeout := 2 * w.ledgers.broker.AckTimeout
	if !w.Limits.FullAckTimeout {
		timeout = min(timeout, affordableRedeliveryTime)
	}
	if timeout += w.timeToTakeOver(w.now); w.ledgers.broker.Redelivered > 0 {
		timeout = max(timeout, w.Limits.TenDeadlines())
	}
	if delay := w.timeToBrokersRetry(); delay > 0 {
		timeout = max(timeout, delay+w.Limits.TenDeadlines()) // the consumer may have needed some time to give up
	}
	return max(end, w.backlogEnd(faults.Consumer), w.consumersAvailableSince(w.now)+max(timeout, applyTime))
}
