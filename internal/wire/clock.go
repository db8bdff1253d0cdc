package wire

import "time"

// StartTimedFaults starts the timers of the faults that fire at a fixed time. The trial calls this method when the workload begins.
// A second call does nothing.
func (b *Board) StartTimedFaults() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.faultTimersStarted || b.closed {
		return
	}
	b.faultTimersStarted = true
	b.startFaultTimers()
}

// startFaultTimers starts a timer for each time-based fault that has no timer yet.
func (b *Board) startFaultTimers() {
	if !b.faultTimersStarted || b.closed {
		return
	}
	for _, f := range b.faults {
		switch {
		case f.fault.At != nil || f.fault.IsDuringPrevious() || f.state != StateArmed || f.timer != nil:
		case f.fault.Clock > 0:
			f.fireAfter(f.fault.Clock, nil, nil)
		case f.fire(nil, nil): // on a busy machine, the segment's first order could overtake a timer
			f.reportFired()
		}
	}
}

// fireAfter fires the fault after a delay, unless the fault has fired or been cancelled in the meantime.
func (f *armedFault) fireAfter(d time.Duration, c *conn, m *numberedEvent) {
	b := f.board
	b.faultTimers.Add(1)
	f.timer = time.AfterFunc(d, func() {
		defer b.faultTimers.Done()
		b.mu.Lock()
		defer b.mu.Unlock()
		if !b.closed && f.state == StateArmed && f.fire(c, m) {
			f.reportFired()
		}
	})
}

func (b *Board) stopFaultTimers() {
	for _, f := range b.faults {
		if f.timer != nil && f.timer.Stop() {
			b.faultTimers.Done()
		}
		f.timer = nil
	}
}
