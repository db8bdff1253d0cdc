package recorder

import (
	"sort"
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
		*c = append((*c)[:c.countUpTo(r.wallTime.Add(-1))], r) // after a jump back, the later times belong to the new reading
	}
	return r.sinceTrialStart
}

// countUpTo returns how many readings do not lie after the time. Each step of a clock that skips adds one, and they stay sorted.
func (c wallClock) countUpTo(wall time.Time) int {
	return sort.Search(len(c), func(i int) bool { return c[i].wallTime.After(wall) })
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
	return c[max(0, c.countUpTo(wall)-1)].historyTime(wall)
}
