package recorder

import (
	"slices"
	"time"
)

// wallClock converts a wall-clock time, such as PostgreSQL's timestamp of a commit, to a time in the history. The
// history's clock is monotonic, but the wall clock can jump. With an error of just one millisecond, a commit could
// appear to happen before its request or after its reply.
type wallClock []clockReading

type clockReading struct {
	wallTime        time.Time
	sinceTrialStart time.Duration
}

// sampleIfDrifted stores the current values of the wall clock and the history's clock. It does so only if the two
// clocks have drifted apart since their values were last stored.
func (c *wallClock) sampleIfDrifted(now time.Time, at time.Duration) {
	const maxDrift = 50 * time.Microsecond
	if wall := now.Round(0); len(*c) == 0 || ((*c)[len(*c)-1].historyTime(wall)-at).Abs() > maxDrift {
		*c = append(*c, clockReading{wall, at})
	}
}

func (r clockReading) historyTime(wall time.Time) time.Duration {
	return r.sinceTrialStart + wall.Sub(r.wallTime)
}

// toHistoryTime converts a wall-clock time to a time in the history. The conversion uses the last pair of clock
// values that was stored before the given time. At least one pair exists, because the recorder stores a pair with
// the first event of a history.
func (c wallClock) toHistoryTime(wall time.Time) time.Duration {
	for _, r := range slices.Backward(c) {
		if !r.wallTime.After(wall) {
			return r.historyTime(wall)
		}
	}
	return c[0].historyTime(wall)
}
