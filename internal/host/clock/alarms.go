package clock

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// Alarms describes the target's calls of alarm. That timer stays real, but a worker that sets it around each job is idle without one.
type Alarms struct {
	// SetSince is the real time of the oldest alarm that a process has not cancelled. It is zero if there is none.
	SetSince        time.Time
	WasAnyCancelled bool
}

// Alarms leaves out those of the processes that have ended.
func (c *Clock) Alarms() Alarms {
	return c.alarmsOf(func(pid int) bool {
		_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)) // a zombie has none
		return !os.IsNotExist(err)
	})
}

func (c *Clock) alarmsOf(isAlive func(pid int) bool) (a Alarms) {
	sinceByPID := map[int]int64{}
	for line := range strings.Lines(c.readReport()) {
		var pid int
		var seconds, at int64
		switch _, err := fmt.Sscanf(line, "alarm %d %d %d\n", &pid, &seconds, &at); {
		case err != nil:
		case seconds == 0:
			delete(sinceByPID, pid)
			a.WasAnyCancelled = true
		case sinceByPID[pid] == 0:
			sinceByPID[pid] = at
		}
	}
	for pid, at := range sinceByPID {
		if since := time.Unix(0, at); isAlive(pid) && (a.SetSince.IsZero() || since.Before(a.SetSince)) {
			a.SetSince = since
		}
	}
	return a
}

func (c *Clock) readReport() string {
	text, _ := os.ReadFile(c.reportPath()) // a missing file reports nothing
	return string(text)
}
