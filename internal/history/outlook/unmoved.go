package outlook

import (
	"cmp"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// awaitUnmovedTimes waits for the times in the missing item's rows that the probe could not move. The result is a reason
// to give up if the role may still be waiting for one of them after the longest real wait.
func (p probeRules) awaitUnmovedTimes() (whyUnknown string) {
	first := p.firstMove()
	// A time in the past may be the start of a lease of any length. It excuses nothing if the manifest has promised a deadline.
	// And behind a silent connection, the row may only have been locked.
	mayBeLeased := p.mayBeOwing() && !p.Limits.Stated && !p.Limits.Recheck && !p.wasSilent && !p.HasSilentConn(p.role)
	for _, u := range first.Unmoved {
		why := fmt.Sprintf("the %s may be waiting for the time in %s, which the harness cannot move", p.role, u.Column)
		advice := fmt.Sprintf("keep that time in a plain timestamptz column, or let the delay last at most %v in the test", LongestRealWait)
		switch {
		case u.Due > 0 && u.Due <= p.Limits.shorten(LongestRealWait):
			p.until(first.at+u.Due+p.Limits.deadlines(deadlinesAfterProbe), why)
		case u.Due > 0 && !p.Limits.Recheck:
			whyUnknown = cmp.Or(whyUnknown, fmt.Sprintf("%s, and which is %v away: %s", why, u.Due.Round(time.Minute), advice))
		case u.Due == 0 && mayBeLeased:
			p.until(first.at+LongestRealWait, why)
			whyUnknown = cmp.Or(whyUnknown, why+": "+advice)
		}
	}
	return whyUnknown
}

// mayBeOwing reports whether the role may still have work by its own account.
func (p probeRules) mayBeOwing() bool {
	if p.role == faults.Consumer {
		return !p.ledgers.isBacklogEmpty()
	}
	return !p.ledgers.isNothingPending()
}
