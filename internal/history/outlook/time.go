package outlook

import (
	"fmt"
	"slices"
	"strings"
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
	last, moved, polls := p.probes[len(p.probes)-1], p.movedInLastRound(), p.pollsOf(p.role)
	since, isSilent := max(last.at, p.health.lastStallEnd), p.wasSilent || p.HasSilentConn(p.role)
	why := "the " + string(p.role) + " may still notice that the time has moved"
	switch {
	case !last.HasTimePassed():
		p.awaitTimers()
		return 0
	// More time cannot help a role that does not look at its rows, and it could make them expire before the restart.
	case polls.lastLookAt <= p.beganAt && !p.mayClockEndTimer(last):
		p.awaitTimers()
		if p.isDueAfterRealWait() && !isSilent {
			return LongestLease - moved // a relay that sleeps until then will look when the extra order wakes it
		}
		return 0
	case moved != LongestLease && moved < longestDelay:
		p.until(since+p.Limits.deadlines(1)/4, why)
		if p.role != faults.Consumer {
			p.until(min(p.pollsDoneAt(since, 1), since+p.Limits.shorten(quietTime)), why)
		}
	default:
		p.awaitRound(since, why)
		if moved == longestDelay || isSilent {
			return 0
		}
	}
	return p.Limits.timeAfter(moved) - moved
}

// mayClockEndTimer reports whether another step could end a wait that no row shows. The timers in the role's memory get as long
// after each fault as a time in a row would. A lock in a side service gets as long as any lease.
func (p probeRules) mayClockEndTimer(last probe) bool {
	limit := LongestRealWait
	if slices.ContainsFunc(last.Services, func(s history.ServiceTimers) bool { return !s.WasRead || len(s.Expiries) > 0 }) {
		limit = LongestLease
	}
	if p.schedule != nil && p.role == p.publisher { // a lock in a file may last for a day
		limit = longestDelay
	}
	return last.OnClock && p.movedSince(p.health.lastFaultAt) <= limit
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

// awaitRound waits until every periodic statement of the role has run, and the role has polled after that. One of
// these statements may be the one that releases the rows whose lease has ended.
func (p probeRules) awaitRound(since time.Duration, why string) {
	end := min(p.pollsOf(p.role).endOfNextRound(since), since+p.Limits.shorten(2*slowTimerTime))
	p.until(end+p.Limits.deadlines(1), why)
	if p.role == faults.Consumer {
		p.until(end+max(applyTime, 2*p.consumers.applyDelay), why)
	} else {
		p.until(p.pollsDoneAt(end, 1), why)
	}
	if p.movedInLastRound() != LongestLease {
		return
	}
	// A consumer looks at its row when it gets the message again.
	if broker := &p.ledgers.broker; p.role == faults.Consumer && !p.ledgers.isBacklogEmpty() {
		p.until(since+applyTime+min(broker.AckTimeout+broker.Delay, p.Limits.shorten(history.MaxRedeliveryWait)), why)
	}
	p.awaitTimers()
}

// awaitTimers adds the reasons to wait for a timer in the role's memory, which does not notice that the database's time
// has moved. The next probe would be taken for the cause if such a timer ended at that moment.
func (p probeRules) awaitTimers() {
	if p.find(history.ProbeOrder) != nil && !p.wasSilent {
		return // the verdict no longer depends on the wait
	}
	first, polls, mayBePending := p.firstMove(), p.pollsOf(p.role), p.role != faults.Consumer && !p.ledgers.isNothingPending()
	// A relay that sleeps until a row is due, or whose rows could not be changed, needs the real time.
	isUnnoticed := first.Refused != "" || polls.lastLookAt <= first.at && !p.HasSilentConn(p.role)
	if mayBePending && isUnnoticed && first.Due > 0 && first.Due <= p.Limits.shorten(LongestRealWait) {
		p.until(first.at+first.Due+p.Limits.deadlines(deadlinesAfterProbe), "a timestamp in a row is still in the future")
	}
	// A manifest that states a drain has promised a deadline. A history that is filling up cannot afford the wait.
	if p.Limits.Stated || p.seq > history.MaxEventsWith(len(p.ledgers.customerByOrder))-history.MaxEvents/2 {
		return
	}
	why := "a timer of the " + string(p.role) + " may still end, and the manifest states no drain"
	since := max(p.health.healthySince(p.now, false), p.ledgers.debtsOf(p.role).changedAt)
	switch isPolling := polls.countSince(since) >= deadlinesAfterProbe*p.Limits.Deadline.Polls; {
	case mayBePending && p.relays.hasLostStream(): // a watchdog that runs once a minute may need two runs to notice
		p.until(since+p.Limits.shorten(2*slowTimerTime), why)
	case mayBePending && !isPolling && !p.relays.isStreaming():
		p.until(since+p.Limits.shorten(callTime+slowTimerTime), why)
	case mayBePending && p.ledgers.isSomethingPending():
		p.until(since+p.Limits.shorten(slowTimerTime), why)
	}
	// A statement that has run once and found nothing may run on a timer. A write is usually a slower job than a read.
	for key, s := range polls.byStatement {
		isAboutMovedTable := slices.ContainsFunc(first.Columns, func(column string) bool {
			table, _, _ := strings.Cut(column, ".")
			return strings.Contains(key.Label.WordsAfterVerb(), table)
		})
		if wait := timeForSecondRun(key.Label); s.period == 0 && s.wasIdle && isAboutMovedTable && !p.Limits.Recheck {
			p.until(max(s.times[len(s.times)-1], since)+wait, why)
		}
	}
}

// awaitSideServices waits for the keys that expire in a side service, unless the clock has moved its time. Any of them may be a lease
// that keeps the role from the missing item. The result is a reason to give up if a key outlasts the longest real wait.
func (p probeRules) awaitSideServices() (whyUnknown string) {
	first := p.firstMove()
	if first.OnClock {
		return ""
	}
	// A role that owes nothing by its own account may still have a job under a short lock, as job queues in Redis do.
	mayBeOwing := p.mayBeOwing()
	for _, s := range first.Services {
		if !s.WasRead && mayBeOwing {
			p.until(first.at+p.Limits.shorten(slowTimerTime), "a lease in the side service "+s.Service+" may still end")
		}
		for _, expiry := range s.Expiries {
			switch {
			case !mayBeOwing && expiry > slowTimerTime:
			case expiry <= p.Limits.shorten(LongestRealWait):
				p.until(first.at+expiry+p.Limits.deadlines(deadlinesAfterProbe), "a key in the side service "+s.Service+" has yet to expire")
			case whyUnknown == "" && !p.Limits.Recheck:
				whyUnknown = fmt.Sprintf("a key in the side service %s expires only in %v, and may be a lease that the %s waits for: "+
					"give the target's keys at most %v to live in the test", s.Service, expiry, p.role, LongestRealWait)
			}
		}
	}
	return whyUnknown
}

func (f *Fold) pollsOf(role faults.Role) *polls {
	if role == faults.Consumer {
		return &f.consumers.statements
	}
	return &f.relays.polls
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

func (q *inquiry) movedInLastRound() time.Duration { return q.movedSince(0) }

// movedSince returns how far those probes of the last round have moved the time that began at or after a moment.
func (q *inquiry) movedSince(at time.Duration) (moved time.Duration) {
	for _, p := range q.lastRound() {
		if p.at >= at {
			moved += p.Moved
		}
	}
	return moved
}

// isDueAfterRealWait reports whether a row had a time in the future that looks like the end of a lease, and that was
// too far away to wait for.
func (q *inquiry) isDueAfterRealWait() bool {
	return q.probes[0].Due > LongestRealWait && q.probes[0].Due <= LongestLease
}
