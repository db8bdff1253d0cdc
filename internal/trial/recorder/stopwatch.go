package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/properties"
)

// Stopwatch measures the time that a polling loop has waited, and records the loop's stalls in the history. A stall
// is a period in which the harness got no CPU time. It does not count as waiting time, because the target may have
// got no CPU time either.
type Stopwatch struct {
	recorder      *Recorder
	stallDetector history.StallDetector
	lastTickAt    time.Duration
	elapsed       time.Duration
	stallCount    int
}

// NewStopwatch starts a stopwatch.
func (r *Recorder) NewStopwatch() *Stopwatch {
	s := &Stopwatch{recorder: r}
	s.Tick()
	s.elapsed = 0
	return s
}

// Tick reads the clock, and returns the time since the trial began. A loop calls it in each round.
func (s *Stopwatch) Tick() time.Duration {
	r := s.recorder
	skipped, realTime := time.Duration(r.clock.skipped.Load()), r.clock.realNow().Sub(r.StartTime)
	now := realTime + skipped
	if stall, stalled := s.stallDetector.Tick(realTime); stalled { // a step of the clock is no stall
		s.stallCount++
		stall.From = now - stall.For
		r.Add(properties.Event{Kind: properties.KindStall, Stall: &stall})
	} else {
		s.elapsed += now - s.lastTickAt
	}
	s.lastTickAt = now
	return now
}

// Expired reports whether the wait has taken longer than the timeout, or has had too many stalls.
func (s *Stopwatch) Expired(timeout time.Duration) bool {
	return s.stallCount > outlook.MaxStalls || s.elapsed > timeout
}

// Elapsed returns how long the wait had taken at the last tick, without stalls.
func (s *Stopwatch) Elapsed() time.Duration { return s.elapsed }
