package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// ShortOutage returns the length of a cut for [faults.TheFirstRetries]. A service that promises a short deadline retries quickly.
func ShortOutage(deadline time.Duration) time.Duration {
	return min(max(deadlinesInShortOutage*deadline, faults.MinShortOutage), faults.ForMost)
}

// OutageLength returns how long a cut for the retries lasts. Nothing that the sender does makes it shorter. The long outage would take
// too long on a clock that has stopped skipping, so the caller has to ask again while it waits.
func (p Pace) OutageLength(span faults.Span, now time.Duration) time.Duration {
	if span == faults.TheRetries && p.fold.clock.isSkipping(now) {
		return faults.MaxOutageForRetries
	}
	return ShortOutage(p.fold.Limits.Deadline.Time)
}
