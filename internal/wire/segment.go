package wire

import (
	"github.com/outboxtest/outboxtest/faults"
)

// Next arms the faults of the next segment of the trial. Their points count from now on: #1 is the first exchange
// whose number is not final yet, which includes an open exchange that may still turn out to be idle. The numbers
// in observations continue without a break.
//
// The indexes of the new faults follow those of the earlier faults. An earlier fault that has not fired is
// disarmed.
func (b *Board) Next(fs []faults.Fault) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.validateAll(fs); err != nil {
		return err
	}
	for _, f := range b.faults {
		if f.state == StateArmed {
			f.state = StateDisarmed
		}
	}
	b.watches = newWatchList()
	for _, f := range fs {
		b.arm(f, b.network.countFinal)
	}
	b.startClocks()
	return nil
}

// Withdraw removes the last fault if it was disarmed and had no effect, and reports whether it did. The next fault
// then gets the same index.
func (b *Board) Withdraw() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := len(b.faults) - 1
	if last < 0 || b.faults[last].state != StateDisarmed || len(b.faults[last].fault.Drop) > 0 {
		return false
	}
	b.faults = b.faults[:last]
	return true
}
