package wire

import "time"

// Start starts the clock of the faults that fire at a time: the workload
// begins. Starting twice is harmless.
func (b *Board) Start() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.started || b.closed {
		return
	}
	b.started = true
	b.startClocks()
}

// startClocks starts those that do not run yet.
func (b *Board) startClocks() {
	if !b.started || b.closed {
		return
	}
	for _, f := range b.faults {
		if f.fault.At == nil && f.state == StateArmed && f.timer == nil {
			b.ringIn(f.fault.Clock, f, nil, nil)
		}
	}
}

// ringIn fires a fault after a time, if it is still armed then. C and m are as in strike.
func (b *Board) ringIn(d time.Duration, f *armed, c *conn, m *mark) {
	b.timers.Add(1)
	f.timer = time.AfterFunc(d, func() {
		defer b.timers.Done()
		b.mu.Lock()
		defer b.mu.Unlock()
		if !b.closed && f.state == StateArmed && b.strike(f, c, m) {
			b.tell(f)
		}
	})
}
