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
		isWaiting := f.fault.Do == faults.Stop && f.fault.Later > 0 && f.isHoldingFrames()
		if isWaiting && f.firingReport.Instance == c.link.name.Instance && c.mayFinishWork(m) {
			holders = append(holders, f)
		}
	}
	return holders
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
