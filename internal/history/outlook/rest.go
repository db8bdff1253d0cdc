package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// awaitRest adds the reasons to wait although nothing is missing. A duplicate can arrive after all events are
// complete, and a consumer may apply it.
func (w waitRules) awaitRest(q Question) {
	w.awaitHealth()
	w.awaitRuns()
	w.awaitIdleRelays(q)
	w.awaitRedeliveries()
	w.while(w.ledgers.transactions.Orphaned > 0, "the transaction of a broken connection may still commit")
	if q.Purpose == ForNextStep {
		return
	}
	w.awaitPreparedTransactions()
	w.awaitDuplicates(q.Purpose)
	w.awaitPoison()
	w.awaitSecondRuns()
	if q.HasUnfiredFault {
		w.until(w.restDeadlineEnd(w.now), "a fault may be set to fire at a later poll")
	}
	if delay := w.consumers.applyDelay; delay > 0 {
		since := max(w.consumers.lastDeliveryAt, w.health.lastStallEnd)
		w.until(since+max(applyTime, w.Limits.Deadline.Time, 2*delay), "a consumer with an inbox table handles a duplicate only when it next reads that table")
	}
}

func (w waitRules) awaitHealth() {
	why := w.health.whyUnhealthy(w.now, w.Limits.DryRun)
	w.while(why != "", why)
}

// awaitPreparedTransactions gives the target as much time to end a prepared transaction as to publish an event. No
// relay can see the transaction's rows until then.
func (w waitRules) awaitPreparedTransactions() {
	if w.ledgers.transactions.Prepared > 0 {
		since := max(w.ledgers.preparedSince, w.calmSince(w.now))
		w.until(since+max(connectTime, w.Limits.TenDeadlines()), "the target may still commit a prepared transaction")
	}
}

// awaitIdleRelays waits until the relays have nothing left to do. If a row stays pending forever, or a request is
// never answered, the delivery deadline ends the wait.
func (w waitRules) awaitIdleRelays(q Question) {
	relays, deadlineEnd := &w.relays, w.restDeadlineEnd(w.now)
	if w.schedule == nil && relays.any(func(in *relay) bool { return !in.hasBegunWork(w.Limits.ConnectsOnDemand) || !in.hasResumed() }) {
		since := max(w.calmSince(w.now), w.health.atWorkSince(w.publisher))
		w.until(since+max(quietTime, w.Limits.Deadline.Time), "a relay has not begun or resumed its work")
	}
	hasStayedIdle, pending := q.IdleAt > relays.lastWorkAt || w.ledgers.poison.isOnlyRetrying, w.ledgers.pendingBesidePoison()
	if relays.hasOpenRequest() && !hasStayedIdle {
		w.until(deadlineEnd, "a relay waits for a reply")
	}
	switch {
	case pending != nil && *pending > 0:
		w.until(deadlineEnd, "a row is still pending")
	case pending == nil && !relays.hasIdlePollSinceWork && !hasStayedIdle:
		w.until(min(deadlineEnd, max(relays.lastExchangeAt, w.health.lastStallEnd)+idleTime), "a relay is still at work")
	}
}

// restDeadlineEnd returns when one delivery deadline is over, in a wait in which nothing is missing. If the relays do
// not poll, only the time can show that. It is then generous, because a slow machine needs longer to run a relay.
func (w waitRules) restDeadlineEnd(now time.Duration) time.Duration {
	since, deadline := max(w.calmSince(now), w.ledgers.events.changedAt), w.Limits.Deadline // a late event has yet to be marked
	if w.schedule != nil || w.relays.polls.countSince(since) >= deadline.Polls {
		return since + deadline.Time
	}
	return min(
		max(since, w.relays.lastExchangeAt)+max(quietTime, deadline.Time),
		max(since, w.health.atWorkSince(w.publisher))+max(quietTime, 3*deadline.Time))
}

// awaitDuplicates waits for the duplicates that the relays' traffic announces.
func (w waitRules) awaitDuplicates(purpose Purpose) {
	d, deadline := &w.relays.duplicates, w.Limits.Deadline.Time
	if isUnmarked := len(d.interrupted) > 0 || !w.Limits.HasFaults && len(d.unmarkedByRelay) > 0; isUnmarked && w.ledgers.pendingBesidePoison() == nil {
		w.until(w.calmSince(w.now)+deadline, "an event is published and not marked as sent, so it may be published again")
	}
	if at, found := d.lastClaimBeforeFirstPublish(); found {
		w.until(max(at, w.health.lastStallEnd)+deadline, "a relay has claimed rows and has not published anything yet")
	}
	if purpose == ForVerdict {
		var end time.Duration
		for _, s := range d.streaks {
			end = max(end, w.streakEnd(s))
		}
		w.until(end, "a relay may publish an event again")
		_, end, _ = w.requeuedEvent(w.now)
		w.until(end, "a consumer may get a duplicate again")
	}
}

// awaitRedeliveries waits for the messages that the broker still holds, unless the consumers' acknowledgement
// timeout is too long for a trial. After a redelivery it waits longer, because a slow consumer may be about to apply
// the duplicate.
func (w waitRules) awaitRedeliveries() {
	if w.ledgers.isBacklogEmpty() || w.ledgers.handlers.exist() {
		return
	}
	w.awaitProgress(faults.Consumer)
	timeout := 2 * w.ledgers.broker.AckTimeout
	if !w.Limits.FullAckTimeout {
		timeout = min(timeout, affordableRedeliveryTime)
	}
	timeout += w.timeToTakeOver()
	if w.ledgers.broker.Redelivered > 0 {
		timeout = max(timeout, w.Limits.TenDeadlines())
	}
	w.until(w.consumersAvailableSince(w.now)+max(timeout, applyTime), w.noun.The()+" may still deliver a message to a consumer")
}
