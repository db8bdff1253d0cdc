package outlook

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// awaitMissing adds the reasons why the role may still deliver by itself. The role gets n delivery deadlines.
func (w waitRules) awaitMissing(role faults.Role, n int) {
	w.awaitHealth()
	w.awaitPreparedTransactions()
	w.while(w.health.isStarting(role), "the "+string(role)+" is not ready")
	w.while(w.ledgers.hasOpenBrokerTransaction, fmt.Sprintf("an open transaction at the %s may hide events", w.noun))
	since := max(w.calmSince(w.now), w.ledgers.debtsOf(role).changedAt, w.ledgers.brokerTransactionEndedAt)
	w.until(w.calmSince(w.now)+w.Limits.shorten(w.health.timeToNoticeSilence(role)), "the "+string(role)+" may still notice that a connection is silent")
	w.awaitPileOfDuplicates(n)
	if role == faults.Consumer {
		w.awaitEffects(since, n)
	} else {
		w.awaitEvents(since, n)
	}
}

// isOverdue reports whether the role owes an event or an effect, and has had one delivery deadline for it. A role that
// is still starting has not begun to use its time.
func (w waitRules) isOverdue(role faults.Role) bool {
	// A relay may need many deadlines for a large workload. Only a probe shows that it has stopped making progress.
	if w.Limits.HasBulk {
		return w.openInquiry(role) != nil
	}
	since := max(w.calmSince(w.now), w.health.atWorkSince(role))
	return len(w.ledgers.debtsOf(role).missing) > 0 && !w.health.isStarting(role) && w.now-since > w.Limits.Deadline.Time
}

// isPassedOver reports whether the publisher has owed an event for ten deadlines, and has polled more than once in that time.
func (w waitRules) isPassedOver() bool {
	since := max(w.calmSince(w.now), w.health.atWorkSince(w.publisher), w.ledgers.events.changedAt)
	return w.isOverdue(w.publisher) && !w.HasSilentConn(w.publisher) && w.now-since > w.Limits.TenDeadlines() && w.relays.polls.countSince(since) > 1
}

// awaitEvents adds the reasons why the relays may still publish a missing event.
func (w waitRules) awaitEvents(since time.Duration, n int) {
	if w.hasOutboxStayedEmpty(w.now, since, n) {
		return
	}
	wait, polls := w.Limits.deadlines(n), w.Limits.Deadline.Polls
	if n < deadlinesUntilProbe { // such a wait proves nothing, and one poll shows that the relay passes over the row
		polls = 1
	}
	// A role that is starting or reconnecting has not begun to use its time.
	atWork, reconnected := w.health.atWorkSince(w.publisher), w.health.reconnectedSince(w.publisher, w.Limits.shorten(reconnectTime))
	why := "the " + string(w.publisher) + " gets several delivery deadlines"
	if atWork > w.now {
		why = "the " + string(w.publisher) + " may still be starting"
	} else if reconnected > w.now {
		why = "the " + string(w.publisher) + " may still be reconnecting after a fault"
	}
	w.until(max(since, atWork, reconnected)+wait, why)
	w.awaitSlowPoll(max(since, atWork, reconnected) + wait)
	w.awaitBackoff(w.publisher, "the "+string(w.publisher))
	if opened := w.health.lastOpenAt(w.publisher); !w.Limits.Recheck && n > 1 && w.now < opened+wait {
		w.until(since+connectTime, "the "+string(w.publisher)+" has just opened a connection")
	}
	// The polls show that the relays got CPU time. Slow pollers need not make them all.
	w.until(w.pollsDoneAt(since, polls), "the relays have not polled as often as drain.polls says")
	w.until(min(w.pollsDoneAt(since, n*polls), since+w.Limits.shorten(slowTimerTime)), "the relays have not polled often enough")
	if sentAt, found := w.relays.lastOpenRequest(faults.Broker); found {
		w.until(min(sentAt, since+wait)+w.Limits.deadlines(1), fmt.Sprintf("a request to the %s is in flight", w.noun))
	}
}

// awaitBackoff adds the pause that a client with exponential backoff may make after the longest outage.
// A timer runs on while the harness stalls, so a stall does not start this wait again.
func (w waitRules) awaitBackoff(role faults.Role, who string) {
	since := max(w.health.undisturbedSince(w.now, w.Limits.DryRun), w.lastStepAt, w.ledgers.preparedEndedAt, w.ledgers.debtsOf(role).changedAt, w.ledgers.brokerTransactionEndedAt)
	if end := since + outageBackoffFactor*w.Limits.shorten(w.health.longestOutage); end > w.now {
		w.list = append(w.list, Reason{Why: who + " may be backing off after an outage", Until: end, isBackoff: true})
	}
}

// hasOutboxStayedEmpty reports whether the pending query has returned 0, and the relays have done nothing, for n
// deadlines. One deadline is not enough for a proof, because such a query easily overlooks the rows that a dead relay
// has claimed.
func (w waitRules) hasOutboxStayedEmpty(now, since time.Duration, n int) bool {
	if _, isPublishing := w.relays.lastOpenRequest(faults.Broker); isPublishing || !w.ledgers.isNothingPending() {
		return false
	}
	since = max(since, w.ledgers.pendingChangedAt, w.relays.lastWorkAt)
	if w.Limits.Recheck && w.relays.polls.countSince(since) >= w.Limits.Deadline.Polls {
		n = 1
	}
	return now >= since+w.Limits.deadlines(n) && now >= w.health.atWorkSince(w.publisher)+w.Limits.deadlines(1)
}

// awaitEffects adds the reasons why the consumers may still apply an event.
func (w waitRules) awaitEffects(since time.Duration, n int) {
	l, available := &w.ledgers, w.consumersAvailableSince(w.now)
	wait := max(applyTime, w.Limits.deadlines(n))
	w.until(available+wait, "the consumer gets several delivery deadlines while it is connected")
	if w.health.wasServerInterrupted || w.Limits.HasBulk { // an outage that lasts for a large workload may outlast the timeouts below
		w.awaitBackoff(faults.Consumer, "a consumer")
	}
	if l.isBacklogEmpty() || n < deadlinesUntilProbe {
		w.until(max(since, l.consumersChangedAt)+wait, "a consumer may apply an event after it has acknowledged it")
		return
	}
	timeout := max(stuckConsumerTime, w.Limits.TenDeadlines(), 2*l.broker.AckTimeout)
	if w.Limits.Recheck || w.consumers.shortenedAckTimeout > 0 { // another trial has proved the violation, or has to
		timeout /= recheckDivisor
	}
	w.until(since+timeout+l.broker.Delay, w.noun.The()+" may still deliver an event, or a consumer's lease on it may end")
}

// whyNeverAtWork returns a reason if the role has never reached its server although no fault kept it from doing so.
// A probe would then show nothing about the outbox.
func (f *Fold) whyNeverAtWork(role faults.Role, now time.Duration) string {
	switch {
	case f.health.wasHitByFault[role] || now < max(f.calmSince(now), f.health.atWorkSince(role))+f.Limits.Deadline.Time:
		return ""
	case role == faults.Consumer && len(f.consumers.connsByInstance) == 0:
		return fmt.Sprintf("no consumer has connected to the %s through its proxy: the consumer is still starting (raise consumer.ready-within), or it does not use the address that the harness gave it", f.noun)
	case role != faults.Consumer && !f.relays.wasAnsweredByPostgres:
		return "no relay has talked to " + databases.Of(f.database).Noun + " through its proxy: the relay is still starting (raise relay.ready-within), or it does not use the addresses that the harness gave it"
	}
	return ""
}

func (l *ledgers) debtsOf(role faults.Role) *debts {
	if role == faults.Consumer {
		return &l.effects
	}
	return &l.events
}
