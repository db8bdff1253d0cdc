package recorder

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// targetClock is the history's view of the clock that the target and the database share.
type targetClock struct {
	realNow func() time.Time
	skipped atomic.Int64 // the steps that count in the history's time

	// The recorder's mutex guards the other fields.
	uncounted  time.Duration
	lastStepAt time.Time     // in real time
	stepped    chan struct{} // closed at the next step
}

// Now returns the time of the history. It is the real time plus the idle time that the clock has skipped.
func (r *Recorder) Now() time.Time {
	return r.clock.realNow().Add(time.Duration(r.clock.skipped.Load()))
}

// readClocks needs the mutex.
func (r *Recorder) readClocks() clockReading {
	now := r.Now()
	return clockReading{now.Add(r.clock.uncounted).Round(0), now.Sub(r.StartTime)}
}

// Skip calls advance, which moves the target's clock, and records that step. No other event comes between the two.
func (r *Recorder) Skip(step history.ClockSkip, advance func(time.Duration)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &r.clock
	if advance(step.By); step.IsUncounted {
		c.uncounted += step.By
	} else {
		c.skipped.Add(int64(step.By))
	}
	close(c.stepped)
	c.lastStepAt, c.stepped = c.realNow(), make(chan struct{})
	r.append(history.Event{Kind: history.KindClock, Clock: &step})
}

// ShiftWallClock says how far ahead of the real time the target's clock begins. Call it before the first event.
func (r *Recorder) ShiftWallClock(ahead time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.clock.uncounted += ahead
}

// HasSkippedWithin reports whether the clock has taken a step in so much real time before now.
func (r *Recorder) HasSkippedWithin(d time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.clock.lastStepAt.IsZero() && r.clock.realNow().Sub(r.clock.lastStepAt) < d
}

// WallTime returns what the target's wall clock showed at a time of the history, if no uncounted step has come since.
func (r *Recorder) WallTime(at time.Duration) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.StartTime.Add(at + r.clock.uncounted)
}

// Sleep waits for d in the history's time. It returns the context's error if the context ends first.
func (r *Recorder) Sleep(ctx context.Context, d time.Duration) error {
	for end := r.Elapsed() + d; ; {
		r.mu.Lock()
		stepped := r.clock.stepped
		r.mu.Unlock()
		select {
		case <-time.After(end - r.Elapsed()):
			return nil
		case <-stepped:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
