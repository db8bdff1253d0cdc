package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// This file divides the minutes or days of a time probe or an elapse into steps of the clock.

// ClockRoom says which steps the target's connections and processes bear.
type ClockRoom struct {
	LongestStep time.Duration
	// AreStepsSlow is true if each step has to wait for a server on the real clock, as with a long poll.
	AreStepsSlow bool
}

// CanElapse reports whether a trial can afford the steps that let so much time pass during a fault.
func (r ClockRoom) CanElapse(d time.Duration) bool { return r.LongestStep >= d/maxSlowSteps }

// CanProbeOnClock reports whether a time probe can move the clock so far. Otherwise it has to move the stored times.
func (p Pace) CanProbeOnClock(d time.Duration, room ClockRoom) bool {
	if p.mayRealTimerEnd() { // the broker would seem to stand still
		return false
	}
	isWorthManySteps := d < LongestLease && !room.AreStepsSlow
	return room.CanElapse(d) || isWorthManySteps && room.LongestStep >= d/maxQuickSteps
}

// MayLeaseHoldBack reports whether the end of a lease could decide the verdict by bringing a role back to its work. It cannot while a
// fault lasts, or once a restart has been needed. The argument stands for the effects of a request, which no ledger has.
func (p Pace) MayLeaseHoldBack(isRequestUnfinished bool) bool {
	f := p.fold
	// A relay may stall between a publish and its mark. Only the next order would then be missing.
	isPending := f.ledgers.pending != nil && !f.ledgers.isNothingPending()
	hasWork := f.ledgers.isAnythingMissing() || isPending || isRequestUnfinished
	return hasWork && len(f.health.firedAtByActiveFault) == 0 && !p.wasRestarted()
}

// ShortestUsualStep returns the steps that a time probe can afford throughout, so that a lease is renewed in time.
func (p Pace) ShortestUsualStep(probe time.Duration) time.Duration {
	switch {
	case probe >= LongestLease:
		return probe / maxSlowSteps
	case p.fold.Limits.Recheck:
		return probe / maxQuickSteps
	}
	return probe / maxStepsForLease
}

// ShortestStep returns the least step of a passage, which must end even if it finds a shorter lease on its way.
func ShortestStep(total time.Duration) time.Duration { return total / (2 * maxStepsForLease) }

// Passage chooses the steps of one trial. The zero value is ready to use.
type Passage struct {
	// workedAt is the last work before the last long step.
	workedAt   time.Duration
	shortSteps int
}

// NextStep returns the next step of a passage that lasts for the time total.
//
// A few short steps come first if a hop has just worked. A client sleeps briefly within a publish or a call, to collect a batch or
// before it reconnects. A long step would turn that sleep into a timeout, and use up one of the row's attempts.
func (s *Passage) NextStep(p Pace, total time.Duration, room ClockRoom) time.Duration {
	const shortSteps, shortStep = 4, 500 * time.Millisecond
	step, workedAt := min(total/minSteps+1, max(room.LongestStep, total/maxQuickSteps)), p.lastWorkAt()
	if total < LongestLease && p.mayLateTimerDecide() {
		step = min(step, maxTimerDelay)
	}
	if workedAt > s.workedAt && s.shortSteps < shortSteps {
		s.shortSteps++
		return min(step, shortStep)
	}
	*s = Passage{workedAt: workedAt}
	return step
}

// mayLateTimerDecide is true while the trial may still prove a loss. A timer that ends within a step ends late, and a sweeper may then
// find its rows too old.
func (p Pace) mayLateTimerDecide() bool { return !p.fold.Limits.Recheck && !p.wasRestarted() }

func (p Pace) wasRestarted() bool {
	return slices.ContainsFunc(p.fold.inquiries, func(q *inquiry) bool { return q.find(history.ProbeRestart) != nil })
}

// lastWorkAt counts a consumer's work only while an effect is missing, because a heartbeat would cost short steps for ever.
func (p Pace) lastWorkAt() time.Duration {
	f := p.fold
	if len(f.ledgers.effects.missing) == 0 {
		return f.relays.lastWorkAt
	}
	return max(f.relays.lastWorkAt, f.consumers.lastDeliveryAt, f.consumers.lastRowsAt)
}
