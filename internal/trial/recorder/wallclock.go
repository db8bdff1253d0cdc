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

// read returns the history's time, and stores the values of both clocks if they have drifted apart.
//
// A reading takes the two clocks one after the other. A thread that is descheduled between them sees a drift of milliseconds that
// is not there, so a drift counts only when two readings in a row agree.
func (c *wallClock) read(readClocks func() clockReading) time.Duration {
	const maxReadings = 5
	r := readClocks()
	if len(*c) > 0 && r.agreesWith((*c)[len(*c)-1]) {
		return r.sinceTrialStart
	}
	for range maxReadings {
		earlier := r
		if r = readClocks(); r.agreesWith(earlier) {
			break
		}
	}
	if len(*c) == 0 || !r.agreesWith((*c)[len(*c)-1]) {
		*c = append(*c, r)
	}
	return r.sinceTrialStart
}

func (r clockReading) agreesWith(other clockReading) bool {
	const maxDrift = 50 * time.Microsecond
	return (other.historyTime(r.wallTime) - r.sinceTrialStart).Abs() <= maxDrift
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
