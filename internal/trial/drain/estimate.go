package drain

import "time"

// estimate tells how long the target will need for its backlog, from the rate at which the backlog has shrunk. The zero
// value is ready to use.
type estimate struct {
	// peak is the largest amount of work so far, and peakAt is when it was last seen.
	peak, last int
	peakAt     time.Duration
}

// timeLeft notes how much work is left. The result isShrinking is false if there is no less work than at the last call.
func (e *estimate) timeLeft(work int, now time.Duration) (left time.Duration, isShrinking bool) {
	if work >= e.peak || work > e.last {
		e.peak, e.peakAt = work, now
	}
	isShrinking, e.last = work < e.last && work > 0, work
	if !isShrinking {
		return 0, false
	}
	return (now - e.peakAt) * time.Duration(work) / time.Duration(e.peak-work), true
}
