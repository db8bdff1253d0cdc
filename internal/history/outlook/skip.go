package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// clock tracks the steps of the target's clock.
type clock struct {
	// skipped is the part of the history's time that was not real.
	skipped time.Duration
	// uncounted is what the probes and the elapses have added to the target's time, and not to the history's.
	uncounted time.Duration
	// lastStepAt is 0 before the first step.
	lastStepAt time.Duration
}

func (c *clock) observe(at time.Duration, step *history.ClockSkip) {
	if c.lastStepAt = at; step.IsUncounted {
		c.uncounted += step.By
	} else {
		c.skipped += step.By
	}
}

func (c *clock) realTime(now time.Duration) time.Duration { return now - c.skipped }

// isSkipping is false on the real clock, and for a target that is never idle.
func (c *clock) isSkipping(now time.Duration) bool {
	return c.lastStepAt > 0 && now-c.lastStepAt < maxTimeBetweenSkips
}

// NextSkip returns how far the clock may skip now, as far as the history shows. The result is 0 while the trial may be
// waiting for something that is not on the clock.
//
// Every timer that ends within a step ends late. So the steps grow with the time for which nothing has happened, and no wait
// of the target gets longer by more than a fraction of that time.
func (p Pace) NextSkip(now time.Duration) time.Duration {
	// The short steps at first give a sender all its attempts in an outage, and a backoff that sleeps in slices enough of them.
	step := p.longestSkip(now)
	if p.isRelayOwedPolls(now) {
		return min(step, maxSkip)
	}
	return min(step, max(maxSkip, step-LongestRealWait/quietTimePerStep), maxLateSkip)
}

// isRelayOwedPolls reports whether the rest of the wait after an outage is needed for [pollsAfterOutage]. A long step gives a loop only
// one poll, and its sweeper may count them. The short steps come last, so that they cost a relay with a backoff nothing.
func (p Pace) isRelayOwedPolls(now time.Duration) bool {
	f := p.fold
	if len(f.ledgers.events.missing) == 0 || len(f.health.firedAtByActiveFault) > 0 || f.Limits.Recheck {
		return false
	}
	timeLeft := f.backoffEnd(now, f.health.longestOutage) - now
	if timeLeft <= 0 {
		return false
	}
	made := f.relays.polls.countSince(f.health.undisturbedSince(now, f.Limits.DryRun))
	return made > 0 && timeLeft < time.Duration(pollsAfterOutage-made)*maxSkip+maxLateSkip
}

const quietTimePerStep = 4

// BusySkip is a step of the clock for a target that never becomes idle.
type BusySkip struct {
	Step time.Duration
	// WorkTime is the real time that the target gets before and after the step, to deliver what a timer has made due.
	WorkTime time.Duration
}

// NextBusySkip returns a step if the wait is only for the target's own timers, and else the zero value. A role that spins after a skipped
// outage would otherwise be watched for hours of real time.
func (p Pace) NextBusySkip(o Outlook, room ClockRoom) BusySkip {
	const minWorkTime = 3 * time.Second
	now, end, longest := o.Decided.At, time.Duration(0), p.longestSkip(o.Decided.At)
	isSpinning := longest > 0 && !room.AreStepsSlow && p.isPublisherSpinning()
	for _, r := range o.Reasons {
		followsProbe := r.Name == NextRound || r.Name == UnseenTimer
		if r.Name != Backoff && (!followsProbe || !isSpinning) {
			return BusySkip{}
		}
		end = max(end, r.Until)
	}
	if isSpinning {
		longest = max(longest, maxLateSkip)
	}
	workTime := max(minWorkTime, p.fold.Limits.Deadline.Time)
	if step := min(longest, room.LongestStep, end-now-workTime); step > 0 {
		return BusySkip{Step: step, WorkTime: workTime}
	}
	return BusySkip{}
}

// isPublisherSpinning reports whether the publisher has made the polls of ten deadlines in vain since the last step. One that is only
// slow has not. The kernel notices a silent connection by the real clock.
func (p Pace) isPublisherSpinning() bool {
	f := p.fold
	if len(f.ledgers.events.missing) == 0 || f.HasSilentConn(f.publisher) {
		return false
	}
	since := max(f.clock.lastStepAt, f.lastStepAt, p.LastChangeAt())
	return f.relays.polls.countSince(since) > deadlinesUntilProbe*f.Limits.Deadline.Polls
}

func (p Pace) longestSkip(now time.Duration) time.Duration {
	if p.fold.isAnyRunDue(now) || p.fold.awaitsBrokerKey(now) {
		return 0
	}
	f, l := p.fold, &p.fold.ledgers
	stirredAt := f.lastStepAt
	if f.idleness.followsProbe {
		stirredAt -= quietAtIdleProbe
	}
	quiet := now - max(stirredAt, f.health.disturbedAt, f.health.lastStallEnd, l.events.changedAt, l.effects.changedAt)
	if len(f.health.firedAtByActiveFault) == 0 { // while one destination is away, each retry may go to the others too
		quiet = min(quiet, now-f.relays.duplicates.lastAt())
	}
	isStarting := slices.ContainsFunc(f.health.processes, func(p *process) bool { return p.isStarting && !p.hasEnded && now < p.readyDeadline() })
	if quiet < minQuietBeforeSkip || isStarting || p.mayRealTimerEnd() {
		return 0
	}
	return quiet / quietTimePerStep
}

// mayRealTimerEnd reports whether a server may redeliver a message or end a transaction by a timer that does not skip.
func (p Pace) mayRealTimerEnd() bool {
	l := &p.fold.ledgers
	return history.HoldsTimedMessage(l.broker.Broker) || l.hasOpenBrokerTransaction || l.transactions.Orphaned > 0
}

// IsBrokerAtWork reports whether the broker holds a message for a consumer, or an open transaction.
func (p Pace) IsBrokerAtWork() bool {
	return slices.ContainsFunc(p.fold.ledgers.broker.Broker, history.Backlog.Holds) || p.fold.ledgers.hasOpenBrokerTransaction
}

// LastEventAt returns when the last event arrived or became due.
func (p Pace) LastEventAt() time.Duration { return p.fold.ledgers.events.changedAt }

// LastChangeAt returns when the last event or effect arrived or became due, or when a fault began or ended.
func (p Pace) LastChangeAt() time.Duration {
	return max(p.fold.ledgers.events.changedAt, p.fold.ledgers.effects.changedAt, p.fold.health.lastFaultAt)
}
