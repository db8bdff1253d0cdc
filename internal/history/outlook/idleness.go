package outlook

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// idleness describes the time since any role last did more than to look into the database and find nothing.
type idleness struct {
	// hasPolled is true if the publisher has polled between two steps of the clock.
	hasPolled bool
	// followsProbe is true if a time probe has moved the clock, and even that has caused no work.
	followsProbe bool
}

// observe must see a step before the fold's clock does.
func (i *idleness) observe(e *history.Event, f *Fold) {
	switch {
	case e.Clock != nil && f.relays.polls.lastIdleAt > f.clock.lastStepAt:
		i.hasPolled = true
	case e.Probe != nil && e.Probe.OnClock:
		i.followsProbe = i.hasPolled
	case e.Probe != nil, e.Call != nil, e.Process != nil, e.Wire != nil && !mayBelongToIdlePoll(e.Wire):
		*i = idleness{}
	}
}

func mayBelongToIdlePoll(w *history.Wire) bool {
	hasFoundRows := w.Again || w.Rows > 0 && !label.Of(w.Label).IsIdle()
	isWork := hasFoundRows || w.Write || w.Error != ""
	return history.ServerOf(w.Link) == faults.Postgres && !isWork
}
