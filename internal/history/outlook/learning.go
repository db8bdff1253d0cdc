package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// This file has the waits of a trial that learns a manifest. Such a trial has no ledgers yet, so its caller says what it sees.

// These are a trial's limits, for the waits in which nobody knows yet what is due.
const (
	// FirstEventTime is the real time that a relay gets for its first event, and SlowestPollTime the time on a clock that skips.
	FirstEventTime, SlowestPollTime = slowTimerTime, longestPoll + slowTimerTime
	// RestTime is how long nothing must change before the rows count as final.
	RestTime = applyTime
	// SettlingTime is how long changes that are no progress, such as those of a heartbeat, can keep a wait going.
	SettlingTime = connectTime
)

// unseenTaskTime is for a task that was acknowledged when it began, and whose effect nobody expects. A longer skip would end the
// timeout of a client that waits for the broker, which is not on the clock.
const unseenTaskTime = 4 * time.Second

// ConsumerWork is one look at the consumers.
type ConsumerWork struct {
	// Unsettled counts the messages that the broker holds for them, and Outputs their commits and calls.
	Unsettled, Deliveries, Outputs int
	// Activity counts all rows and messages of the service.
	Activity     int
	LacksEffects bool
	// HasUntimedJob means that a consumer works on a message, and that no timer of the broker runs for any.
	HasUntimedJob bool
}

// Learning follows the consumers from look to look, through all waits of a trial.
type Learning struct {
	// MaySkip means that the caller takes the steps of [Learning.NextSkip].
	MaySkip bool

	last ConsumerWork
	// maxSteps keeps a heartbeat and endless retries from counting as progress.
	maxSteps, steps, leastUnsettled         int
	now, progressAt, activityAt, lastTaskAt time.Duration
}

// Begin starts a wait in which the consumers may get that many deliveries, counted from the start of the trial.
func (l *Learning) Begin(now time.Duration, deliveries int) {
	const stepsForDelivery = 4
	l.maxSteps, l.progressAt, l.activityAt = stepsForDelivery*deliveries, now, now
}

// Observe adds a look.
func (l *Learning) Observe(now time.Duration, work ConsumerWork) {
	if steps := min(work.Deliveries+work.Outputs, l.maxSteps); steps > l.steps || work.Unsettled < l.leastUnsettled {
		l.steps, l.leastUnsettled, l.progressAt = steps, work.Unsettled, now
	}
	if work.Activity != l.last.Activity {
		l.activityAt = now
	}
	if work.Deliveries > l.last.Deliveries {
		l.lastTaskAt = l.progressAt
	}
	l.now, l.last = now, work
}

// NextSkip returns how far the clock may skip after the last look. It is 0 while the broker has work to do.
func (l *Learning) NextSkip() time.Duration {
	if l.MaySkip && l.last.HasUntimedJob && l.now >= l.progressAt+unseenTaskTime {
		return max(0, min(applyTime, l.progressAt+slowTimerTime-l.now))
	}
	if !l.MaySkip || l.last.Unsettled > 0 || l.last.Deliveries == 0 {
		return 0
	}
	return max(0, min(applyTime/2, l.lastTaskAt+unseenTaskTime-l.now))
}

// ReasonsToLearn returns why the consumers may still do something after the last look.
func (f *Fold) ReasonsToLearn(l *Learning) []Reason {
	w := waitRules{f, &reasons{now: l.now}}
	budget := w.forHop(f.consumerHop()).budget(deadlinesUntilProbe)
	if l.last.Unsettled > 0 { // no process has died, so no lease has to end
		w.add(HeldMessage, w.noun.String(), l.progressAt+callTime)
	}
	if l.last.HasUntimedJob {
		w.add(HeldMessage, w.noun.String(), l.progressAt+slowTimerTime)
	}
	if l.last.LacksEffects {
		w.addFor(Deadlines, faults.Consumer, l.progressAt+budget)
	}
	if l.NextSkip() > 0 && w.clock.isSkipping(l.now) { // in real time, every quick service would pay for this
		w.addFor(UnseenTimer, faults.Consumer, l.lastTaskAt+unseenTaskTime)
	}
	w.addFor(RelayAtWork, w.publisher, min(l.activityAt+RestTime, l.progressAt+SettlingTime))
	return w.list
}
