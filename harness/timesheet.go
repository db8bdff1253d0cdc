package harness

import (
	"fmt"
	"time"
)

// timesheet is how many seconds all trials so far have spent on what.
type timesheet map[string]float64

func (s *timesheet) add(trial map[string]time.Duration, again bool) {
	if *s == nil {
		*s = timesheet{}
	}
	for on, long := range trial {
		if again {
			on = "replays of violations"
		}
		(*s)[on] += long.Seconds()
	}
}

// slow says what takes most of the time of so many cells, where that is a second or more for each.
func (s timesheet) slow(cells int) string {
	const telling = 20 // cells
	all := 0.0
	for _, seconds := range s {
		all += seconds
	}
	for on, seconds := range s {
		if cells >= telling && seconds > all/2 && seconds >= float64(cells) {
			return fmt.Sprintf("most time goes to %s, %.0f s for each cell", on, seconds/float64(cells))
		}
	}
	return ""
}
