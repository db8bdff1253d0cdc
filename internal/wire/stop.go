package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// delayedStopsHolding returns the stops that keep an instance from finishing its job before the signal. However fast the job
// is, it is then still at work.
func (c *conn) delayedStopsHolding(m *numberedEvent) (holders []*armedFault) {
	for _, f := range c.board.faults {
		if f.awaitsSignal() && f.firingReport.Instance == c.link.name.Instance && c.mayFinishWork(m) {
			holders = append(holders, f)
		}
	}
	return holders
}

func (f *armedFault) awaitsSignal() bool {
	isDelayedStop := f.fault.Do == faults.Stop && f.fault.Later > 0
	return isDelayedStop && !f.isSignalled && f.isHoldingFrames()
}

// MarkSignalled lets the new requests of a stopped instance pass again. They are its reaction to the signal, and would be dropped if it
// exited while they wait. Those that are held already wait for [Board.Heal].
func (b *Board) MarkSignalled(faultIndex int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults[faultIndex].isSignalled = true
}

// mayFinishWork is false for a read, because a job often loads its data before its long part begins.
func (c *conn) mayFinishWork(m *numberedEvent) bool {
	if m.event.Kind != frame.Request && m.event.Kind != frame.OneWay {
		return false
	}
	l := label.Of(m.label)
	if c.link.name.Server != faults.Postgres {
		return l.Kind().IsPublish() || l.Kind().SettlesDelivery()
	}
	if l.IsIdle() || l.IsConnectionSetup() {
		return false
	}
	return l.Kind() != label.KindRollback && !l.IsReadOnly()
}
