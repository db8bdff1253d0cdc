package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// This file has the rule of waiting. Something is overdue when everything has been healthy, and nothing has made progress, for one
// budget of the service's time. The budget is some delivery deadlines, or a longer time that the trial has seen a reason for.

// awaitMissing adds the reasons why the hop may still deliver by itself. The hop gets n delivery deadlines.
func (w hopRules) awaitMissing(n int) {
	w.awaitOpenTransactions(true)
	w.addFor(Silence, w.Role, w.calmSince(w.now)+w.Limits.shorten(w.health.timeToNoticeSilence(w.Role)))
	if w.hasOutboxStayedEmpty(n) {
		w.awaitHealth(w.Role)
		return
	}
	w.awaitWork(n)
	w.addFor(Backoff, w.Role, w.backoffEnd(w.now, w.longestOutage))
	if n == deadlinesUntilProbe {
		w.awaitHeldMessage(w.progressAt(), w.timeForStuckConsumer())
	}
}

// awaitWork gives the hop n delivery deadlines, in time and in polls. It also serves after a probe.
func (w hopRules) awaitWork(n int) {
	w.awaitHealth(w.Role)
	budget := w.budget(n)
	end := w.budgetStart(budget) + budget
	w.addFor(Deadlines, w.Role, end)
	if w.Kind.TakesRow() {
		w.addFor(Polls, w.Role, w.pollsEnd(n))
		w.addFor(OpenRequest, w.Role, w.openRequestsEnd(end))
	}
}

// progressAt returns since when the target has been calm, and the hop has come no nearer to what it owes.
func (w hopRules) progressAt() time.Duration {
	return max(w.calmSince(w.now), w.owed.changedAt, w.ledgers.brokerTransactionAt, w.pileShrankAt())
}

func (w hopRules) budgetStart(budget time.Duration) time.Duration {
	return max(w.progressAt(), w.lastAcknowledgedAt(), w.reachesInputSince(budget))
}

func (w hopRules) budget(n int) time.Duration { return max(w.Limits.deadlines(n), w.leastBudget) }

// pollsEnd returns when the polls have shown that the relays got processor time.
func (w hopRules) pollsEnd(n int) time.Duration {
	since, polls := w.progressAt(), w.Limits.Deadline.Polls
	switch n {
	case 1: // such a wait proves nothing, and one poll shows that the relay passes over the row
		return w.pollsDoneAt(since, 1)
	case deadlinesUntilProbe: // slow pollers need not make them all
		return max(w.pollsDoneAt(since, polls), min(w.pollsDoneAt(since, n*polls), since+w.Limits.shorten(slowTimerTime)))
	}
	if since = max(since, w.health.atWorkSince(w.Role)); w.relays.polls.countSince(since) >= n*polls {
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
func (f *Fold) backoffEnd(now, longestOutage time.Duration) time.Duration {
	return f.health.undisturbedSince(now, f.Limits.DryRun) + outageBackoffFactor*f.Limits.shorten(longestOutage)
}

// awaitHeldMessage waits for so long while the broker holds an input of the hop.
func (w hopRules) awaitHeldMessage(since, timeout time.Duration) {
	if w.isInputHeld {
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
func (w hopRules) hasOutboxStayedEmpty(n int) bool {
	if !w.Kind.TakesRow() || !w.isSettled {
		return false
	}
	if _, isPublishing := w.relays.lastOpenRequest(faults.Broker); isPublishing {
		return false
	}
	since := max(w.progressAt(), w.inputsChangedAt, w.relays.lastWorkAt)
	if w.Limits.Recheck && w.relays.polls.countSince(since) >= w.Limits.Deadline.Polls {
		n = 1
	}
	return w.now >= since+w.Limits.deadlines(n) && w.now >= w.health.atWorkSince(w.Role)+w.Limits.deadlines(1)
}

// isOverdue reports whether the hop owes an output, and has had one delivery deadline for it. A process that
// is still starting has not begun to use its time.
func (w hopRules) isOverdue() bool {
	if len(w.owed.missing) == 0 {
		return false
	}
	// A relay may need many deadlines for a large workload. Only a probe shows that it has stopped making progress.
	if w.Limits.HasBulk {
		return w.openInquiry(w.Role) != nil
	}
	return !w.health.isStarting(w.Role) && w.now-max(w.calmSince(w.now), w.health.atWorkSince(w.Role)) > w.Limits.Deadline.Time
}

// isPassedOver reports whether the hop has owed an event for ten deadlines, and has polled more than once in that time.
func (w hopRules) isPassedOver() bool {
	if !w.Kind.TakesRow() || !w.isOverdue() || w.HasSilentConn(w.Role) {
		return false
	}
	since := max(w.calmSince(w.now), w.health.atWorkSince(w.Role), w.owed.changedAt)
	return w.now-since > w.Limits.TenDeadlines() && w.relays.polls.countSince(since) > 1
}

// isForgotten reports whether the hop has owed an output for ten deadlines, and has had no input for it in that time.
func (w hopRules) isForgotten() bool {
	if !w.isSettled || !w.isOverdue() {
		return false
	}
	return w.now-max(w.calmSince(w.now), w.health.atWorkSince(w.Role), w.owed.changedAt, w.inputsChangedAt) > w.Limits.TenDeadlines()
}

func (l *ledgers) debtsOf(role faults.Role) *debts {
	if role == faults.Consumer {
		return &l.effects
	}
	return &l.events
}
