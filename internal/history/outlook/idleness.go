package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// idleness describes the time since any role last did more than to look into the database and find nothing.
type idleness struct {
	// polledSteps counts the steps of the clock before which the publisher has polled.
	polledSteps int
	// followsProbe is true if a time probe has moved the clock, and even that has caused no work.
	followsProbe bool
}

// observe must see a step before the fold's clock does.
func (i *idleness) observe(e *history.Event, f *Fold) {
	switch {
	case e.Clock != nil && f.relays.polls.lastIdleAt > f.clock.lastStepAt:
		i.polledSteps++
	case e.Probe != nil && e.Probe.OnClock:
		i.followsProbe = i.polledSteps > 0
	case e.Probe != nil, e.Call != nil, e.Process != nil, e.Wire != nil && !mayBelongToIdlePoll(e.Wire):
		*i = idleness{}
	}
}

func mayBelongToIdlePoll(w *history.Wire) bool {
	hasFoundRows := w.Again || w.Rows > 0 && !label.Of(w.Label).IsIdle()
	isWork := hasFoundRows || w.Write || w.Error != ""
	return history.ServerOf(w.Link) == faults.Postgres && !isWork
}

// skipOverIdlePolls returns a long step towards the end of the wait for a backoff, or 0. It never applies during a fault, where each
// step may be one of the relay's attempts. Timers that count their ticks get their short steps first.
func (p Pace) skipOverIdlePolls(now, longest time.Duration) time.Duration {
	f := p.fold
	isOnlyRelayAwaited := len(f.ledgers.events.missing) > 0 && len(f.ledgers.effects.missing) == 0 && len(f.health.firedAtByActiveFault) == 0
	if !isOnlyRelayAwaited || f.idleness.polledSteps < minIdlePolls || longest < unseenTimerTime/quietTimePerStep {
		return 0
	}
	end := waitRules{f, &reasons{now: now}}.forHop(f.hopOf(f.publisher)).backoffEnd()
	return max(0, min(longest, maxIdleSkip, end-now))
}
