package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// schedule tracks the runs of a scheduled relay, and the news that calls for another. The file nextrun.go draws the conclusions.
type schedule struct {
	history.Schedule
	runsByInstance map[string][]scheduledRun
	// newsAt is when something last happened that a run should see, such as an order or the end of a fault.
	newsAt time.Duration
	// timePassedAt is when a probe or an elapse last moved the clock.
	timePassedAt time.Duration
	// lastAttemptAt is the end of the last run that was not killed. It may have tried every event from before then.
	lastAttemptBeganAt, lastAttemptAt time.Duration
	lastWriteAt                       time.Duration
	// These two are about the latest run. It has made progress if it has changed a row, or has sent the event of an order.
	hasMadeProgress, hasUnnotedPublish bool
	// callAtByOrder holds the orders of the current segment.
	callAtByOrder map[string]time.Duration
	// activeHolds only order two messages, so no attempt fails for them.
	activeHolds map[int]bool
}

type scheduledRun struct {
	beganAt, endedAt time.Duration
	// hangsAt is when the harness stops waiting for the run.
	hangsAt time.Duration
}

func (r scheduledRun) isGoing() bool { return r.endedAt == Indefinitely }

// settledAt returns when the run ended or began to count as hung, which may be in the future.
func (r scheduledRun) settledAt() time.Duration { return min(r.endedAt, r.hangsAt) }

// newSchedule returns nil for a relay that runs by itself.
func newSchedule(s *history.Schedule) *schedule {
	if s == nil {
		return nil
	}
	return &schedule{Schedule: *s, runsByInstance: map[string][]scheduledRun{}, callAtByOrder: map[string]time.Duration{}, activeHolds: map[int]bool{}}
}

// observe must see an event after the rest of the fold has.
func (s *schedule) observe(e *history.Event, f *Fold) {
	switch {
	case s == nil:
	case e.Run != nil:
		s.observeRun(e.At, e.Run, f)
	case e.Wire != nil && history.RoleBehind(e.Wire) == f.publisher:
		s.observeWire(e.At, e.Wire, f)
	case e.Fault != nil:
		s.observeFault(e.At, e.Fault, f.publisher)
	case e.Kind == history.KindSegment:
		clear(s.callAtByOrder)
	case e.Call != nil && e.Call.Op == history.OpPlace:
		s.callAtByOrder[e.Call.Order] = e.At
	case e.Answer != nil, e.Probe != nil && len(e.Probe.Columns) > 0:
		s.newsAt = e.At
	case e.Clock != nil && e.Clock.IsUncounted:
		s.timePassedAt = e.At
	}
}

func (s *schedule) observeRun(at time.Duration, run *history.Run, f *Fold) {
	p, runs := f.health.processOf(run.Instance), s.runsByInstance[run.Instance]
	switch {
	case p == nil:
	case run.What == history.RunBegan:
		patience := max(callTime, p.startTimeout, slowStartFactor*f.health.slowestStartByRole[p.role])
		s.runsByInstance[run.Instance] = append(runs, scheduledRun{beganAt: at, endedAt: Indefinitely, hangsAt: at + patience})
		s.hasMadeProgress, s.hasUnnotedPublish = false, false
		f.relays.polls.interrupt(run.Instance) // the pause before a run is the harness's choice
	case run.N >= 1 && run.N <= len(runs):
		if runs[run.N-1].endedAt = at; run.What != history.RunKilled {
			s.lastAttemptBeganAt, s.lastAttemptAt = runs[run.N-1].beganAt, at
		}
		if at > runs[run.N-1].hangsAt { // it may have kept the later runs from their work
			s.newsAt = at
		}
		if p.role == faults.Relay && !slices.ContainsFunc(runs, scheduledRun.isGoing) { // a command's connections end with it
			p.silentConns = 0
			clear(p.faultEndByBrokenLink)
		}
	}
}

// observeWire takes a publish for news, because a run may send only one batch. A run that changes no row and sends no known event has only
// started a periodic task, and the next would do the same.
func (s *schedule) observeWire(at time.Duration, w *history.Wire, f *Fold) {
	if w.Write {
		s.lastWriteAt = at
	}
	hasSucceeded := w.Error == "" && (w.What == history.WireReply || w.What == history.WireOneWay)
	isPublish, changesRows := hasSucceeded && label.KindOf(w.Label).IsPublish(), w.Write && w.Rows > 0
	s.hasMadeProgress = s.hasMadeProgress || changesRows || w.Order != ""
	s.hasUnnotedPublish = s.hasUnnotedPublish || isPublish
	if !s.hasUnnotedPublish || !s.hasMadeProgress {
		return
	}
	s.hasUnnotedPublish = false
	if s.mayHaveMoreToSend(history.InstanceOf(w.Link), f) {
		s.newsAt = at
	}
}

// mayHaveMoreToSend is false if the runs only repeat themselves, or have long sent nothing that a request owes. Each would
// otherwise call for the next one, and no time would pass.
func (s *schedule) mayHaveMoreToSend(instance string, f *Fold) bool {
	const maxRunsWithoutProgress = 8
	runs, l := s.runsByInstance[instance], &f.ledgers
	progressAt := max(f.lastStepAt, f.health.lastFaultAt, l.events.changedAt, l.pendingLow.reachedAt)
	isFruitless := len(runs) >= maxRunsWithoutProgress && runs[len(runs)-maxRunsWithoutProgress].beganAt > progressAt
	return !isFruitless && !f.relays.duplicates.areRecurring()
}

func (s *schedule) observeFault(at time.Duration, fault *history.Fault, publisher faults.Role) {
	traits := faults.Kind(fault.Do).Traits()
	if delete(s.activeHolds, fault.Index); traits.OnlyReorders && fault.What == history.FaultFired {
		s.activeHolds[fault.Index] = true
	}
	concernsRuns := history.RoleOf(fault.On) == publisher || traits.ActsOn == faults.AServer
	if concernsRuns && fault.What == history.FaultHealed {
		s.newsAt = at
	}
}

// areRecurring reports whether there are more duplicates than a fault explains. Each early run would only add to them.
func (d *duplicates) areRecurring() bool { return d.count > len(d.streaks) }

// period returns 0 for a relay that runs by itself.
func (s *schedule) period() time.Duration {
	if s == nil {
		return 0
	}
	return s.Every
}
