package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// This file decides how far the time probes move the time, and how long the role gets to notice each step.

// movesTimeEarly reports whether the trial moves the time after one deadline. Where the manifest states a drain, it
// matters whether the event comes within ten.
func (f *Fold) movesTimeEarly(role faults.Role) bool {
	return f.Limits.MoveTimeEarly && !f.Limits.Stated && !f.HasSilentConn(role)
}

// nextTimeStep waits until the role could have noticed the last time probe. It returns how far to move the time next,
// or 0 if more time would not help.
func (p probeRules) nextTimeStep() time.Duration {
	last, moved := p.lastProbe(), p.moved()
	since, isLooking := max(last.at, p.health.lastStallEnd), p.isLookingForWork()
	switch {
	case moved == 0:
		return firstTimeStep
	case !last.HasTimePassed():
		p.awaitUnseenTimers()
		return 0
	// Older rows cannot help a role that does not look at them, and they could expire before the restart.
	case !isLooking && !last.OnClock:
		if p.awaitUnseenTimers(); p.isDueAfterRealWait() && !p.isSilent() {
			return LongestLease - moved // a relay that sleeps until then will look when the extra order wakes it
		}
		return 0
	case moved == LongestLease, moved >= longestDelay:
		p.awaitRound(since)
		if moved >= longestDelay || p.isSilent() || !isLooking {
			return 0
		}
	default:
		p.awaitNextLook(since, p.Limits.deadlines(1)/4, p.Limits.shorten(quietTime))
	}
	if moved >= timeForNewProcess && moved < LongestLease && p.onlyNamesOutcome() {
		return LongestLease - moved
	}
	return p.Limits.timeAfter(moved) - moved
}

// onlyNamesOutcome is true after a restart that can only show whether the output is lost or stalled. The timers in memory have had
// their hour before it, and a stored lease ends in one long step as well as in many.
func (p probeRules) onlyNamesOutcome() bool {
	return p.find(history.ProbeRestart) != nil && !p.decidesVerdict()
}

// isLookingForWork reports whether the role may notice a stored time that has moved. The harness cannot see whether it looks at its keys
// or its lock files.
func (p probeRules) isLookingForWork() bool {
	last := p.lastProbe()
	isScheduled := p.schedule != nil && p.Kind.TakesRow() && last.OnClock
	hasKeys := slices.ContainsFunc(last.Services, func(s history.ServiceTimers) bool { return s.WasMoved && len(s.Expiries) > 0 })
	mayLookElsewhere := hasKeys || p.mustClaimInput
	mayHaveLease := mayLookElsewhere && p.moved() < LongestLease
	return isScheduled || mayHaveLease || p.statements.lastLookAt > p.beganAt
}

func (p probeRules) isSilent() bool { return p.wasSilent || p.HasSilentConn(p.Role) }

// decidesVerdict is false once the probes only look for the outcome of a violation. A role that an experiment has brought back to work
// may need its time for the rest, which would otherwise count as stuck or lost.
func (p probeRules) decidesVerdict() bool {
	order := p.find(history.ProbeOrder)
	if order == nil || p.wasSilent {
		return true
	}
	return max(p.owed.changedAt, p.owed.lastArrivalAt) > order.at // the extra order's own event shows that too
}

// timeAfter returns how far the time has moved in all after the next step. A recheck takes the two long steps only.
func (l Limits) timeAfter(moved time.Duration) time.Duration {
	switch {
	case moved < LongestLease && (l.Recheck || 3*moved > LongestLease): // no small step is left before LongestLease
		return LongestLease
	case moved < LongestLease:
		return 2 * moved
	case l.Recheck:
		return longestDelay
	}
	return min(3*moved, longestDelay)
}

// awaitNextLook waits for a least time, and for a relay's next poll.
func (p probeRules) awaitNextLook(since, least, mostForPoll time.Duration) {
	end := since + least
	if p.Kind.TakesRow() {
		end = max(end, min(p.pollsDoneAt(since, 1), since+mostForPoll))
	}
	p.addFor(NextRound, p.Role, end)
}

// awaitRound waits until every periodic statement of the role has run, and the role has polled after that. One of
// these statements may be the one that releases the rows whose lease has ended.
func (p probeRules) awaitRound(since time.Duration) {
	p.awaitNextLook(min(p.statements.endOfNextRound(since), since+p.Limits.shorten(unseenTimerTime)), p.budget(1), LongestLease)
	if p.moved() != LongestLease {
		return
	}
	broker := &p.ledgers.broker // a consumer looks at its row when it gets the message again
	p.awaitHeldMessage(since, applyTime+min(broker.AckTimeout+broker.Delay, p.Limits.shorten(history.MaxRedeliveryWait)))
	p.awaitUnseenTimers()
}

// awaitUnseenTimers waits for a timer in the role's memory. Such a timer does not notice that stored times have moved, and one that
// counts its ticks does not notice a long step of the clock. The next probe would be taken for the cause if it ended at that moment.
func (p probeRules) awaitUnseenTimers() {
	// A manifest that states a drain has promised a deadline. A history that is filling up cannot afford the wait.
	if !p.decidesVerdict() || p.Limits.Stated || p.seq > history.MaxEventsWith(len(p.ledgers.customerByOrder))-history.MaxEvents/2 {
		return
	}
	if !p.mayBeOwing() && (p.Limits.Recheck || !p.statements.hasStatementWithoutPeriod(p.firstMove().Columns)) {
		return
	}
	wait := unseenTimerTime
	if p.mustClaimInput && !p.lastProbe().OnClock {
		wait = claimTime
	}
	since := max(p.health.healthySince(p.now, false), p.health.atWorkSince(p.Role), p.owed.changedAt)
	// The timer may have run just before a lease ended. Its next run may go to an earlier row, whose event is out already.
	freeAt, period := p.lastLeaseEnd(), p.Limits.shorten(slowTimerTime)
	freeAt = max(freeAt, min(p.lastOutputAt, freeAt+period))
	p.addFor(UnseenTimer, p.Role, max(since+p.Limits.shorten(wait), freeAt+period))
}

// lastLeaseEnd returns when a probe, or the expiry of a short key, may last have ended a lease, or 0.
func (p probeRules) lastLeaseEnd() (at time.Duration) {
	first := p.firstMove()
	if first.HasTimePassed() || p.brokerKeyTime(p.Role) > 0 {
		at = p.lastProbe().at
	}
	for _, d := range p.dueTimesInServices(first) {
		at = max(at, first.at+min(d.in, SparedKeyTime(first.Probe)))
	}
	return at
}

// lastRound returns the time probes after the last probe of another kind.
func (q *inquiry) lastRound() []probe {
	first := len(q.probes)
	for first > 0 && q.probes[first-1].Kind == history.ProbeTime {
		first--
	}
	return q.probes[first:]
}

// firstMove returns the first probe of the last round that looked at the rows. Only such a probe knows of the times that
// stay behind. If all were on the clock, it returns the first of them.
func (q *inquiry) firstMove() probe {
	round := q.lastRound()
	return round[max(0, slices.IndexFunc(round, func(p probe) bool { return !p.OnClock }))]
}

// moved returns how far the probes of the last round have moved the time. It counts from the last fault, which may have begun a
// new lease. The clock also counts from the last progress, because it stops there, and the next event may take as long again.
func (p probeRules) moved() (total time.Duration) {
	for _, step := range p.lastRound() {
		isSpent := step.OnClock && step.at < p.Pace().LastChangeAt()
		if step.at >= p.health.lastFaultAt && !isSpent {
			total += step.Moved
		}
	}
	return total
}

// isDueAfterRealWait reports whether a row had a time in the future that looks like the end of a lease, and that was
// too far away to wait for.
func (q *inquiry) isDueAfterRealWait() bool {
	return q.probes[0].Due > LongestRealWait && q.probes[0].Due <= LongestLease
}
