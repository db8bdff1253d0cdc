package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// This file decides when a scheduled relay runs. A run comes early, without waiting for the period, when there is news. That only
// leaves out time in which nothing would happen. The exception is a retry while something is broken: it may use up an attempt,
// so it keeps the period.

// scheduleRules answers questions about the schedule at one moment.
type scheduleRules struct {
	*Fold
	now time.Duration
}

// IsRunDue reports whether the instance of a scheduled relay gets a run now.
func (f *Fold) IsRunDue(instance string, now time.Duration) bool {
	s := scheduleRules{f, now}
	return s.canRun(instance) && !s.isAtWork(instance) && min(s.earlyRunAt(instance), s.periodicRunAt(instance)) <= now
}

// canRun is false while the instance is away, or while hung runs leave no room for another.
func (s scheduleRules) canRun(instance string) bool {
	if p := s.health.processOf(instance); p == nil || p.hasEnded || p.isStarting {
		return false
	}
	going := 0
	for _, run := range s.schedule.runsByInstance[instance] {
		if run.isGoing() {
			going++
		}
	}
	return going == 0 || s.schedule.MayOverlap && going < maxHungRuns
}

// lastRuns returns the instance's last two runs. One that has not happened is zero.
func (s scheduleRules) lastRuns(instance string) (last, before scheduledRun) {
	runs := s.schedule.runsByInstance[instance]
	for _, run := range runs[max(0, len(runs)-2):] {
		last, before = run, last
	}
	return last, before
}

func (s scheduleRules) isAtWork(instance string) bool {
	last, _ := s.lastRuns(instance)
	return s.now < last.settledAt()
}

// periodicRunAt returns when the period ends. Each run costs a start, so they thin out while they pass over an event for long.
func (s scheduleRules) periodicRunAt(instance string) time.Duration {
	if s.isAnythingBroken() { // production has one run in each period, however many instances a trial has
		var lastOfAll time.Duration
		for _, other := range s.schedule.Instances {
			last, _ := s.lastRuns(other)
			lastOfAll = max(lastOfAll, last.settledAt())
		}
		return lastOfAll + s.schedule.Every
	}
	last, _ := s.lastRuns(instance)
	pause := s.schedule.Every
	if s.ledgers.isAnythingMissing() && !s.Limits.Stated {
		pause = max(pause, (last.beganAt-s.schedule.newsAt)/quietTimePerStep)
	}
	return last.settledAt() + pause
}

// earlyRunAt returns when the instance runs for news that it has not seen, or [Indefinitely].
func (s scheduleRules) earlyRunAt(instance string) time.Duration {
	p := s.health.processOf(instance)
	at := s.unseenNewsAt(p)
	if at == Indefinitely || s.isAnythingBroken() && s.wouldRetry() {
		return Indefinitely
	}
	if p.role == faults.App {
		return max(at, s.reconnectedAt(p), s.backgroundWorkEnd(instance))
	}
	return at
}

func (s scheduleRules) unseenNewsAt(p *process) time.Duration {
	l, newsAt := &s.ledgers, max(s.schedule.newsAt, p.startedAt)
	// The ledgers are read one after another, and the clock takes several steps in a row. So such news must have lasted a moment.
	changedAt := max(l.events.changedAt, l.effects.changedAt, s.health.disturbedAt)
	switch last, before := s.lastRuns(p.instance); {
	case newsAt >= last.beganAt:
		return newsAt
	case s.schedule.timePassedAt >= last.beganAt:
		return s.schedule.timePassedAt + idleTime
	case len(l.events.missing) == 0 && !l.isSomethingPending():
	case changedAt >= last.beganAt:
		return changedAt + idleTime
	// One run may only prepare or release the rows that the next one sends.
	case s.schedule.lastWriteAt > last.beganAt && before.beganAt <= newsAt && s.health.longestOutage == 0:
		return last.settledAt() + idleTime
	}
	return Indefinitely
}

// isAnythingBroken reports whether an attempt to publish may fail for the harness's doing.
func (s scheduleRules) isAnythingBroken() bool {
	isAway := func(p *process) bool { return p.role == faults.Consumer && (p.hasEnded || p.isStarting) }
	return len(s.health.firedAtByActiveFault) > len(s.schedule.activeHolds) || s.now < s.health.pauses.end() || slices.ContainsFunc(s.health.processes, isAway)
}

// wouldRetry reports whether an earlier run may have tried an event that has not arrived.
func (s scheduleRules) wouldRetry() bool {
	wasTried := func(order string) bool { return s.schedule.callAtByOrder[order] < s.schedule.lastAttemptAt }
	for item := range s.ledgers.events.missing {
		if wasTried(item.Order) {
			return true
		}
	}
	for order := range s.schedule.callAtByOrder { // nobody reads the ledgers while a server is away
		if wasTried(order) && !s.ledgers.committed[order] {
			return true
		}
	}
	return false
}

// reconnectedAt returns until when the app's client may still be without its connection after a fault.
func (s scheduleRules) reconnectedAt(p *process) (at time.Duration) {
	for link, faultEnd := range p.faultEndByBrokenLink {
		if history.ServerOf(link) == faults.Broker && !s.Limits.ConnectsOnDemand {
			at = max(at, faultEnd+reconnectTime)
		}
	}
	return at
}

// backgroundWorkEnd gives an app that answers first, and publishes afterwards, the time to mark its rows.
func (s scheduleRules) backgroundWorkEnd(instance string) time.Duration {
	if last, _ := s.lastRuns(instance); s.relays.lastPublishAt > last.endedAt {
		return s.relays.lastPublishAt + resumeTime
	}
	return 0
}

// isRunAwaited reports whether a scheduled relay is at work, or is about to run for news.
func (f *Fold) isRunAwaited(now time.Duration) bool {
	s := scheduleRules{f, now}
	return f.schedule != nil && slices.ContainsFunc(f.schedule.Instances, func(instance string) bool {
		return s.isAtWork(instance) || s.canRun(instance) && s.earlyRunAt(instance) != Indefinitely
	})
}

func (f *Fold) isAnyRunDue(now time.Duration) bool {
	return f.schedule != nil && slices.ContainsFunc(f.schedule.Instances, func(instance string) bool { return f.IsRunDue(instance, now) })
}

// awaitRuns keeps the speed of a start from deciding a verdict.
func (w waitRules) awaitRuns() {
	if w.isRunAwaited(w.now) {
		w.addFor(ScheduledRun, faults.Relay, Indefinitely)
	}
}

// whyLockMayEnd returns a reason to give up if the runs end without a look at the tables, and the time has passed only in rows.
// Schedulers often keep their lock in a file or a cache, and ignore one that is old.
func (p probeRules) whyLockMayEnd() string {
	if p.schedule == nil || !p.Kind.TakesRow() || p.lastRound()[len(p.lastRound())-1].OnClock {
		return ""
	}
	if p.schedule.lastAttemptAt <= p.beganAt || p.relays.polls.lastLookAt > p.beganAt {
		return ""
	}
	return "the relay's runs end without reading a table, perhaps for a lock file, and only a clock that skips can show whether that lock expires"
}
