package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAnEffectSeemsLostInAnOutagesBackoffOnlyIfTheBrokerHoldsNothing(t *testing.T) {
	for want, backlog := range map[bool]history.Backlog{true: {Consumer: "billing"}, false: {Consumer: "billing", Pending: 1}} {
		w := owingAnEvent(t, unstated(), -1)
		w.publish("o1")
		w.fault(history.FaultFired, faults.Cut, "consumer.0/postgres", 0)
		w.pass(faults.MinShortOutage + time.Minute)
		w.backlog(backlog)
		w.fault(history.FaultHealed, faults.Cut, "consumer.0/postgres", 0)
		if w.pass(10 * time.Second); w.fold.Ask(Question{Now: w.now}).SeemsLost {
			t.Errorf("with %+v, the effect seems lost before ten deadlines", backlog)
		}
		w.pass(20 * time.Second)
		if o := w.fold.Ask(Question{Now: w.now}); o.SeemsLost != want || o.Step != Wait {
			t.Errorf("with %+v, the effect seems lost: %t, at step %d", backlog, o.SeemsLost, o.Step)
		}
	}
}

func TestOnlyTheProbesBeforeARestartTakeTheHourInSmallSteps(t *testing.T) {
	w := owingAnEvent(t, unstated(), 0)
	w.timeProbe.OnClock = true
	w.waitForVerdict().wantOutcome(t, history.Lost, "")
	var longestByRound [2]time.Duration
	var moved time.Duration
	round := 0
	for _, e := range w.events {
		switch {
		case e.Probe == nil:
		case e.Probe.Kind == history.ProbeRestart:
			round, moved = 1, 0
		case moved < LongestLease:
			moved, longestByRound[round] = moved+e.Probe.Moved, max(longestByRound[round], e.Probe.Moved)
		}
	}
	if want := [2]time.Duration{LongestLease - 32*time.Minute, LongestLease - timeForNewProcess}; longestByRound != want {
		t.Errorf("the longest steps of each first hour are %v, want %v", longestByRound, want)
	}
}

func TestNothingSeemsLostWhileTheFirstFaultHasYetToFire(t *testing.T) {
	w := owingAnEvent(t, unstated(), 0)
	w.pass(time.Minute)
	for _, hasUnfiredFault := range []bool{true, false} {
		if w.fold.Ask(Question{Now: w.now, HasUnfiredFault: hasUnfiredFault}).SeemsLost == hasUnfiredFault {
			t.Errorf("with an unfired fault %t, the event must seem lost: %t", hasUnfiredFault, !hasUnfiredFault)
		}
	}
}

func TestNoStepOfAProofsFirstHourMakesATimerLateByMoreThanAMinute(t *testing.T) {
	const probe = 32 * time.Minute
	for isRecheck, want := range map[bool]time.Duration{false: time.Minute, true: probe/minSteps + 1} {
		waits := unstated()
		waits.Recheck = isRecheck
		w := owingAnEvent(t, waits, 0)
		passage := Passage{workedAt: w.now}
		if got := passage.NextStep(w.fold.Pace(), probe, ClockRoom{LongestStep: time.Hour}); got != want {
			t.Errorf("in a recheck (%t), the step is %v, want %v", isRecheck, got, want)
		}
	}
}
