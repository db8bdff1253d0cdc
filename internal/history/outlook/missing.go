package outlook

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// This file has the rule of waiting. Something is overdue when everything has been healthy, and nothing has made progress, for one
// budget of the service's time. The budget is some delivery deadlines, or a longer time that the trial has seen a reason for.

// awaitMissing adds the reasons why the role may still deliver by itself. The role gets n delivery deadlines.
func (w waitRules) awaitMissing(role faults.Role, n int) {
	w.awaitOpenTransactions(true)
	w.addFor(Silence, role, w.calmSince(w.now)+w.Limits.shorten(w.health.timeToNoticeSilence(role)))
	if role != faults.Consumer && w.hasOutboxStayedEmpty(n) {
		w.awaitHealth(role)
		return
	}
	w.awaitWork(role, n)
	w.addFor(Backoff, role, w.backoffEnd(role))
	if role == faults.Consumer && n == deadlinesUntilProbe {
		w.awaitHeldMessage(w.progressAt(role), w.timeForStuckConsumer())
	}
}

// awaitWork gives the role n delivery deadlines, in time and in polls. It also serves after a probe.
func (w waitRules) awaitWork(role faults.Role, n int) {
	w.awaitHealth(role)
	budget := w.budget(role, n)
	end := w.budgetStart(role, budget) + budget
	w.addFor(Deadlines, role, end)
	if role != faults.Consumer {
		w.addFor(Polls, role, w.pollsEnd(n))
		w.addFor(OpenRequest, role, w.openRequestsEnd(end))
	}
}

// progressAt returns since when the target has been calm, and the role has come no nearer to what it owes.
func (w waitRules) progressAt(role faults.Role) time.Duration {
	return max(w.calmSince(w.now), w.ledgers.debtsOf(role).changedAt, w.ledgers.brokerTransactionAt, w.pileShrankAt())
}

// budgetStart may lie in the future, because a role that is starting or connecting has not begun to use its time.
func (w waitRules) budgetStart(role faults.Role, budget time.Duration) time.Duration {
	since := w.progressAt(role)
	if role == faults.Consumer {
		if w.ledgers.isBacklogEmpty() { // a consumer may apply an event after it has acknowledged it
			since = max(since, w.ledgers.consumersChangedAt)
		}
		return max(since, w.consumersAvailableSince(w.now), w.consumers.forcedRedeliveryAt)
	}
	// A new connection counts only at first, because a relay may open one for each poll.
	if !w.Limits.Recheck && budget == w.Limits.TenDeadlines() {
		since = max(since, min(w.health.lastOpenAt(role), since+connectTime-budget))
	}
	return max(since, w.health.atWorkSince(role), w.health.reconnectedSince(role, w.Limits.shorten(reconnectTime)))
}

func (w waitRules) budget(role faults.Role, n int) time.Duration {
	if role == faults.Consumer {
		return max(w.Limits.deadlines(n), applyTime, 2*w.consumers.applyDelay)
	}
	return w.Limits.deadlines(n)
}

// pollsEnd returns when the polls have shown that the relays got processor time.
func (w waitRules) pollsEnd(n int) time.Duration {
	since, polls := w.progressAt(w.publisher), w.Limits.Deadline.Polls
	switch n {
	case 1: // such a wait proves nothing, and one poll shows that the relay passes over the row
		return w.pollsDoneAt(since, 1)
	case deadlinesUntilProbe: // slow pollers need not make them all
		return max(w.pollsDoneAt(since, polls), min(w.pollsDoneAt(since, n*polls), since+w.Limits.shorten(slowTimerTime)))
	}
	if since = max(since, w.health.atWorkSince(w.publisher)); w.relays.polls.countSince(since) >= n*polls {
		return 0
	}
	return max(w.pollsDoneAt(since, polls), since+w.Limits.shorten(quietTime))
}

// openRequestsEnd covers a publish, and a poll that a large backlog has made slow. The relay's requests from after the end of its
// budget add no time, so one whose calls keep timing out gains just one of them.
func (w waitRules) openRequestsEnd(budgetEnd time.Duration) (end time.Duration) {
	slowPollTime := w.Limits.shorten(callTime)
	for _, open := range w.relays.openRequestsByConn {
		for _, sentAt := range open.sentAtBy {
			if history.ServerOf(open.link) == faults.Broker {
				end = max(end, min(sentAt, budgetEnd)+w.Limits.deadlines(1))
			} else if w.Limits.HasBulk && sentAt <= budgetEnd {
				end = max(end, sentAt+slowPollTime)
			}
		}
	}
	if at := w.backlog.slowReplyAt; at > 0 {
		end = max(end, min(at, budgetEnd+slowPollTime)+w.Limits.deadlines(deadlinesAfterProbe))
	}
	return end
}

// backoffEnd covers the pause that a client with exponential backoff may make after the longest outage. Only a new failure can begin another
// such pause, so neither progress nor a stall of the harness starts this wait again.
func (w waitRules) backoffEnd(role faults.Role) time.Duration {
	mayConsumerBackOff := w.health.hadConsumerLongOutage || w.health.wasServerInterrupted || w.Limits.HasBulk
	if role == faults.Consumer && !mayConsumerBackOff { // its budget covers a brief outage
		return 0
	}
	return w.health.undisturbedSince(w.now, w.Limits.DryRun) + outageBackoffFactor*w.Limits.shorten(w.health.longestOutage)
}

// awaitHeldMessage waits for so long while the broker holds a message for a consumer.
func (w waitRules) awaitHeldMessage(since, timeout time.Duration) {
	if !w.ledgers.isBacklogEmpty() {
		w.add(HeldMessage, w.noun.String(), since+timeout)
	}
}

func (w waitRules) timeForStuckConsumer() time.Duration {
	timeout := max(stuckConsumerTime, w.Limits.TenDeadlines(), 2*w.ledgers.broker.AckTimeout)
	if w.Limits.Recheck || w.consumers.shortenedAckTimeout > 0 { // another trial has proved the violation, or has to
		timeout /= recheckDivisor
	}
	return timeout + w.ledgers.broker.Delay
}

// hasOutboxStayedEmpty reports whether the pending query has returned 0, and the relays have done nothing, for n
// deadlines. One deadline is not enough for a proof, because such a query easily overlooks the rows that a dead relay
// has claimed.
func (w waitRules) hasOutboxStayedEmpty(n int) bool {
	if !w.ledgers.isNothingPending() {
		return false
	}
	if _, isPublishing := w.relays.lastOpenRequest(faults.Broker); isPublishing {
		return false
	}
	since := max(w.progressAt(w.publisher), w.ledgers.pendingChangedAt, w.relays.lastWorkAt)
	if w.Limits.Recheck && w.relays.polls.countSince(since) >= w.Limits.Deadline.Polls {
		n = 1
	}
	return w.now >= since+w.Limits.deadlines(n) && w.now >= w.health.atWorkSince(w.publisher)+w.Limits.deadlines(1)
}

// isOverdue reports whether the role owes an event or an effect, and has had one delivery deadline for it. A role that
// is still starting has not begun to use its time.
func (w waitRules) isOverdue(role faults.Role) bool {
	if len(w.ledgers.debtsOf(role).missing) == 0 {
		return false
	}
	// A relay may need many deadlines for a large workload. Only a probe shows that it has stopped making progress.
	if w.Limits.HasBulk {
		return w.openInquiry(role) != nil
	}
	return !w.health.isStarting(role) && w.now-max(w.calmSince(w.now), w.health.atWorkSince(role)) > w.Limits.Deadline.Time
}

// isPassedOver reports whether the publisher has owed an event for ten deadlines, and has polled more than once in that time.
func (w waitRules) isPassedOver() bool {
	if !w.isOverdue(w.publisher) || w.HasSilentConn(w.publisher) {
		return false
	}
	since := max(w.calmSince(w.now), w.health.atWorkSince(w.publisher), w.ledgers.events.changedAt)
	return w.now-since > w.Limits.TenDeadlines() && w.relays.polls.countSince(since) > 1
}

// whyNeverAtWork returns a reason if the role has never reached its server although no fault kept it from doing so.
// A restart would then show nothing about the outbox.
func (f *Fold) whyNeverAtWork(role faults.Role, now time.Duration) string {
	switch {
	case f.health.wasHit(role) || now < max(f.calmSince(now), f.health.atWorkSince(role))+f.Limits.Deadline.Time:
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
