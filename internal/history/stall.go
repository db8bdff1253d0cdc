package history

import (
	"math"
	"time"
)

// StallThreshold is the longest pause of the harness that is normal on a busy machine. A longer pause may have blocked
// the target too, because either the whole machine or the proxies were not running.
const StallThreshold = 2 * time.Second

// Stall is a period in which the harness did not run while it waited for the outbox.
type Stall struct {
	// From is when the harness last ran before the stall, counted from the start of the trial.
	From time.Duration `json:"from_ns"`
	For  time.Duration `json:"for_ns"`
}

// End returns the time at which the harness ran again. If that time would overflow, End returns the maximum
// duration.
func (s Stall) End() time.Duration {
	if s.For > 0 && s.From > math.MaxInt64-s.For {
		return math.MaxInt64
	}
	return s.From + s.For
}

// StallDetector finds stalls from the ticks of a loop. The zero value is ready to use.
type StallDetector struct {
	lastTickAt time.Duration
	hasTicked  bool
}

// Tick records a tick at a time since the trial began. It reports whether the harness stalled before this tick.
func (t *StallDetector) Tick(now time.Duration) (Stall, bool) {
	s := Stall{From: t.lastTickAt, For: now - t.lastTickAt}
	stalled := t.hasTicked && s.For > StallThreshold
	t.lastTickAt, t.hasTicked = now, true
	return s, stalled
}

// ElapsedSinceLastStall returns how much time the target had to work between from and until. The count restarts at the end
// of each stall of the harness.
func ElapsedSinceLastStall(stalls []Stall, from, until time.Duration) time.Duration {
	for _, s := range stalls {
		if s.From < until {
			from = max(from, s.End())
		}
	}
	switch {
	case until <= from:
		return 0
	case from < 0 && until > math.MaxInt64+from:
		return math.MaxInt64
	}
	return until - from
}
