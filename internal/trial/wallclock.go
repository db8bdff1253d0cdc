package trial

import (
	"slices"
	"time"
)

// wallClock turns a time of day, as Postgres tells it of a commit, into a time of the history. The history's clock
// is steady and the time of day is not: a millisecond between them puts a commit outside of its exchange.
type wallClock []clockReading

type clockReading struct {
	wall time.Time
	at   time.Duration
}

// note keeps a reading of both clocks where they have moved apart.
func (c *wallClock) note(now time.Time, at time.Duration) {
	const apart = 50 * time.Microsecond
	if wall := now.Round(0); len(*c) == 0 || ((*c)[len(*c)-1].of(wall)-at).Abs() > apart {
		*c = append(*c, clockReading{wall, at})
	}
}

func (r clockReading) of(wall time.Time) time.Duration { return r.at + wall.Sub(r.wall) }

// at goes by the last reading before that time. The first event of a history has made one.
func (c wallClock) at(wall time.Time) time.Duration {
	for _, r := range slices.Backward(c) {
		if !r.wall.After(wall) {
			return r.of(wall)
		}
	}
	return c[0].of(wall)
}

// timeOf is the time of the history at a time of day.
func (r *recorder) timeOf(wall time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.wall.at(wall)
}
