package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Pace answers the questions that set the pace of a trial, such as when to place the next order. No verdict depends
// on the answers.
type Pace struct{ fold *Fold }

// Pace returns the answers for the history so far.
func (f *Fold) Pace() Pace { return Pace{f} }

// isNextStepDue reports whether the workload goes on although the outbox has not drained.
func (p Pace) isNextStepDue(now time.Duration) bool {
	if p.fold.health.whyUnhealthy(now, p.fold.Limits.DryRun) != "" {
		// If all orders came while a server restarts, none would show whether the target recovers.
		return len(p.fold.health.briefServerFaults) == 0 && now > max(p.fold.lastStepAt, p.fold.health.lastFiredAt)+stepTimeDuringFault
	}
	if p.fold.isRunAwaited(now) {
		return false
	}
	since, deadline := p.fold.calmSince(now), p.fold.Limits.Deadline
	if !p.fold.Limits.HasFaults {
		since, deadline.Time = max(since, p.fold.health.atWorkSince(p.fold.publisher)), max(deadline.Time, minStepTime)
	}
	if p.fold.health.lastFiredAt <= p.fold.segmentAt {
		// A slow poller gets each order by itself too. The path of an event is read from the traffic between two steps, and the
		// segment's fault is numbered by it.
		if since = max(since, p.fold.ledgers.events.changedAt); p.mayAwaitSlowPoll(since) {
			return now > since+slowTimerTime
		}
	}
	return now > since+deadline.Time && (p.fold.relays.polls.countSince(since) >= deadline.Polls || now > since+3*deadline.Time)
}

// mayAwaitSlowPoll reports whether a pending event may only wait for its poll. A few idle polls do not rule that out, because
// they may be for other types of event, or for a gauge.
func (p Pace) mayAwaitSlowPoll(since time.Duration) bool {
	f := p.fold
	if f.relays.isStreaming() || f.Limits.Stated {
		return false
	}
	return len(f.ledgers.events.missing) > 0 && f.ledgers.isSomethingPending() && f.relays.polls.countSince(since) < deadlinesUntilProbe*f.Limits.Deadline.Polls
}

// NextStepByTraffic says whether the workload may go on without reading the ledgers. Reading them after every order
// takes time in proportion to the square of the orders, so a large trial goes on once the relays have published. The
// answer [GiveUp] means that the traffic cannot tell, and that the trial must wait as usual.
func (p Pace) NextStepByTraffic(now time.Duration) Step {
	l := &p.fold.ledgers
	switch orders := len(l.customerByOrder); {
	case orders <= manyOrders, orders-l.ordersAtLastReading > orders/readingsPerDoubling, p.fold.health.lastFiredAt > l.lastCall.At:
		return GiveUp
	case l.lastCall.Call.Op == history.OpAbort, p.fold.relays.lastPublishAt > l.lastCall.At:
		return Finish
	case now > p.fold.lastStepAt+p.fold.Limits.Deadline.Time || len(p.fold.health.firedAtByActiveFault) > 0:
		return GiveUp
	}
	return Wait
}

// isDryRunOver reports whether the roles have had their time to start, and then their time to deliver. A missing event
// or effect gets as long as a run waits for it, so that the doctor does not reject a slow target that a run passes.
func (p Pace) isDryRunOver(now time.Duration) bool {
	f, l := p.fold, &p.fold.ledgers
	since, wait := max(f.health.atWorkSince(f.publisher), f.consumersAvailableSince(now), l.events.changedAt), minStepTime
	if !f.relays.wasAnsweredByPostgres {
		return now > since+f.Limits.Deadline.Time
	}
	if l.isAnythingMissing() {
		wait = max(wait, f.Limits.TenDeadlines())
	}
	if len(l.events.missing) > 0 && !l.isNothingPending() && !f.Limits.Stated {
		wait = max(wait, slowTimerTime)
	}
	return p.hasDeadlinePassed(now, since, wait)
}

// hasDeadlinePassed reports whether a whole delivery deadline, in time and in polls, has passed after since. A relay
// that owes an event and has not shown its poll interval may be sleeping before its next poll.
func (p Pace) hasDeadlinePassed(now, since, leastTime time.Duration) bool {
	deadline := p.fold.Limits.Deadline
	if now < since+max(deadline.Time, leastTime) || now < p.fold.pollsDoneAt(since, deadline.Polls) || p.fold.isRunAwaited(now) {
		return false
	}
	mayBeSleeping := p.fold.relays.polls.countSince(since) < deadline.Polls && len(p.fold.ledgers.events.missing) > 0 && !p.fold.relays.isStreaming()
	return !mayBeSleeping || now > since+max(2*quietTime, p.fold.Limits.TenDeadlines())
}

// AreRelaysIdle reports whether the relays have done all the work that they found. After their last work, they must
// have found nothing for a whole delivery deadline.
func (p Pace) AreRelaysIdle(now time.Duration) bool {
	since := max(p.fold.health.healthySince(now, p.fold.Limits.DryRun), p.fold.health.atWorkSince(p.fold.publisher), p.fold.relays.lastWorkAt, p.fold.lastStepAt)
	// One relay may still be publishing where no proxy sees it, while another one polls.
	mayBeWorking := now < p.fold.relays.lastWorkAt+quietTime && p.fold.relays.any(func(in *relay) bool { return in.lastActiveAt > 0 && !in.isIdle })
	return p.fold.relays.hasAnyExchange && !mayBeWorking && !p.fold.relays.hasOpenRequest() && p.hasDeadlinePassed(now, since, 0)
}

// StepAfterSetup says whether the events of the setup steps, which ended at the time since, are out. The answer [GiveUp]
// means that they stay pending. An event that comes after [Finish] names no order, so it can only make a verdict unknown.
func (p Pace) StepAfterSetup(since, now time.Duration) Step {
	f, l := p.fold, &p.fold.ledgers
	since = max(since, f.relays.lastPublishAt, f.health.atWorkSince(f.publisher), f.health.lastStallEnd)
	switch {
	case f.isRunAwaited(now):
		return Wait
	case l.isSomethingPending():
		if since = max(since, l.pendingChangedAt); p.hasDeadlinePassed(now, since, minStepTime) && (f.Limits.DryRun || now > since+max(slowTimerTime, f.Limits.TenDeadlines())) {
			return GiveUp
		}
		return Wait
	// The pending query may overlook some rows, so a relay must also have found none.
	case !(l.isNothingPending() && f.relays.polls.countSince(since) > 0) && !p.hasDeadlinePassed(now, since, 0):
		return Wait
	case f.relays.lastPublishAt > 0 && !l.isBacklogEmpty() && now < max(since, l.consumersChangedAt)+max(minStepTime, f.Limits.Deadline.Time):
		return Wait
	}
	return Finish
}

// HasFirstPollPassed reports whether the first order may be placed, in a wait that began at the time since. Every
// recorded run then shows the relays starting before the first order, on a fast machine and on a slow one.
func (p Pace) HasFirstPollPassed(since, now time.Duration) bool {
	if p.fold.schedule != nil {
		return !p.fold.isRunAwaited(now) || len(p.fold.health.firedAtByActiveFault) > 0
	}
	r := &p.fold.relays
	if !r.hasAnyExchange {
		return now > since+firstExchangeTime
	}
	return r.hasIdlePoll || now > r.lastExchangeAt+idleTime || now > max(since, r.firstExchangeAt)+firstPollTime
}

// HasEventPassed reports whether the order's event is published and the relays have moved on, in a wait that began at
// the time since. It is also true if the relays have polled many times without publishing the event, because a
// correct relay may wait for an older transaction to end.
func (p Pace) HasEventPassed(order string, since, now time.Duration) bool {
	deadline, copies, polls := p.fold.Limits.Deadline, p.fold.ledgers.copiesByOrder[order], p.fold.relays.polls.countSince(since)
	switch {
	case p.fold.isRunAwaited(now) && len(p.fold.health.firedAtByActiveFault) == 0:
		return false
	case copies > maxCopies, copies > 0 && (p.fold.relays.hasIdlePollSinceWork || now > p.fold.relays.lastExchangeAt+idleTime):
		return true
	case copies == 0 && !p.fold.ledgers.committed[order] && p.fold.health.lastFiredAt > 0 && polls > deadline.Polls:
		return true // a fault has prevented the order's commit
	case p.fold.health.whyUnhealthy(now, false) != "":
		return now > since+stepTimeDuringFault
	case p.fold.schedule != nil:
		return now > since+deadline.Time
	}
	return polls > 3*deadline.Polls && now > since+deadline.Time || now > since+max(quietTime, p.fold.Limits.TenDeadlines())
}

// HasSlotWaitEnded reports whether a relay has had enough time to confirm a position of its replication slot, in a
// wait that began at the time since.
func (p Pace) HasSlotWaitEnded(since, now time.Duration) bool {
	timeout := max(quietTime, p.fold.Limits.TenDeadlines())
	return now >= max(since, p.fold.health.healthySince(now, false))+timeout || len(p.fold.health.stalls) > MaxStalls ||
		now-since-p.fold.health.stalledSince(since) > max(minOverallTime, 2*timeout)+p.fold.health.longestStartTimeout()
}

// These limits say how long the harness, as the app's caller, waits for an answer. Without an answer the outcome of
// the order is unknown, as it is for any client that times out. That is never a violation.
const (
	AnswerTime = 30 * time.Second
	// AnswerTimeDuringFault applies while a fault is active on the app.
	AnswerTimeDuringFault = 200 * time.Millisecond
	// AnswerTimeOnSilentConn applies while the app has a silent connection.
	AnswerTimeOnSilentConn = 3 * time.Second
)

// HasSilentConn reports whether a process of the role has a silent connection that it may not have noticed.
func (f *Fold) HasSilentConn(role faults.Role) bool { return f.health.timeToNoticeSilence(role) > 0 }

// RecoveryTimeouts limit the waits of a fault that lasts until the target has reacted to it. The fault itself may
// block the target, for example with the locks of a dead process.
type RecoveryTimeouts struct {
	// Resume is for the first poll of a restarted relay, NextOrder for the workload's next order, and Activity for an
	// instance's reaction to that order or to the end of a pause.
	Resume, NextOrder, Activity time.Duration
}

// RecoveryTimeouts returns the timeouts for this target on this machine.
func (p Pace) RecoveryTimeouts() RecoveryTimeouts {
	margin := TimeForRestart(p.fold.relays.firstReplyAt)
	return RecoveryTimeouts{Resume: resumeTime + margin, NextOrder: nextOrderTime + margin, Activity: max(resumeTime, p.fold.Limits.Deadline.Time) + margin}
}

// TimeForRestart returns how long such a fault waits for a process whose first start took the given time.
func TimeForRestart(firstStart time.Duration) time.Duration { return restartFactor * firstStart }

// TimeForRedelivery returns how long such a fault waits for a redelivery, if the first delivery came at the given time.
func (l Limits) TimeForRedelivery(firstDeliveryAt time.Duration) time.Duration {
	timeout := nextOrderTime + TimeForRestart(firstDeliveryAt)
	if l.FullAckTimeout {
		timeout += history.MaxRedeliveryWait
	}
	return timeout
}
