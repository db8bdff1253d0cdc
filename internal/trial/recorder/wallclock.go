package recorder

import (
	"slices"
	"time"
)

// wallClock converts a time of day, such as PostgreSQL's timestamp of a commit, to a time in the history. The
// history's clock is monotonic, and the time of day can jump. A drift of one millisecond would put a commit
// outside its exchange.
type wallClock []clockReading

type clockReading struct {
	wall time.Time
	at   time.Duration
}

// note stores a reading of both clocks if they have drifted apart since the last one.
func (c *wallClock) note(now time.Time, at time.Duration) {
	const maxDrift = 50 * time.Microsecond
	if wall := now.Round(0); len(*c) == 0 || ((*c)[len(*c)-1].historyTime(wall)-at).Abs() > maxDrift {
		*c = append(*c, clockReading{wall, at})
	}
}

func (r clockReading) historyTime(wall time.Time) time.Duration { return r.at + wall.Sub(r.wall) }

// at converts by the last reading before the given time. The first event of a history always stores a reading.
func (c wallClock) at(wall time.Time) time.Duration {
	for _, r := range slices.Backward(c) {
		if !r.wall.After(wall) {
			return r.historyTime(wall)
		}
	}
	return c[0].historyTime(wall)
}
