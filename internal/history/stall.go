package history

import (
	"math"
	"time"
)

// MinStall is the longest pause of the harness that is normal on a busy machine. During a longer pause the
// target may have been unable to work, too: either the whole machine stood still, or the proxies did.
const MinStall = 2 * time.Second

// Stall is a period in which the harness did not run while it waited for the outbox.
type Stall struct {
	// From is when the harness last ran before the stall, counted from the start of the trial.
	From time.Duration `json:"from_ns"`
	For  time.Duration `json:"for_ns"`
}

// End returns when the harness ran again. The sum never overflows.
func (s Stall) End() time.Duration {
	if s.For > 0 && s.From > math.MaxInt64-s.For {
		return math.MaxInt64
	}
	return s.From + s.For
}

// StallDetector finds stalls from the ticks of a loop. The zero value is ready to use.
type StallDetector struct {
	last    time.Duration
	started bool
}

// Tick records a tick at a time since the trial began. It reports whether the harness stalled before this tick.
func (t *StallDetector) Tick(now time.Duration) (Stall, bool) {
	s := Stall{From: t.last, For: now - t.last}
	stalled := t.started && s.For > MinStall
	t.last, t.started = now, true
	return s, stalled
}

// CountedTime returns how much of the time between two moments counts against the target. The count starts over at the
// end of each stall.
func CountedTime(stalls []Stall, from, until time.Duration) time.Duration {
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
