package recorder

import (
	"testing"
	"time"
)

// showing returns clocks that show the readings in turn, and stay at the last.
func showing(readings ...clockReading) func() clockReading {
	return func() clockReading {
		r := readings[0]
		readings = readings[min(1, len(readings)-1):]
		return r
	}
}

func TestAThreadThatIsDescheduledBetweenTheTwoClocksMovesNoCommit(t *testing.T) {
	const request, pause = time.Second, 8 * time.Millisecond
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	var c wallClock
	c.read(showing(clockReading{noon, 0}))
	sentAt := c.read(showing(clockReading{noon.Add(request - pause), request}, clockReading{noon.Add(request), request}))
	if got := c.toHistoryTime(noon.Add(request + time.Millisecond)); got != sentAt+time.Millisecond {
		t.Errorf("the commit comes %v after its request, want 1ms", got-sentAt)
	}
}

func TestACommitKeepsItsPlaceWhenTheTimeOfDayIsSet(t *testing.T) {
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for step, readings := range map[time.Duration]int{0: 1, 3 * time.Millisecond: 2, -3 * time.Millisecond: 2, time.Hour: 2} {
		var c wallClock
		c.read(showing(clockReading{noon, 0}))
		c.read(showing(clockReading{noon.Add(time.Second), time.Second}))
		c.read(showing(clockReading{noon.Add(2*time.Second + step), 2 * time.Second}))
		before, after := c.toHistoryTime(noon.Add(1001*time.Millisecond)), c.toHistoryTime(noon.Add(2001*time.Millisecond+step))
		if before != 1001*time.Millisecond || after != 2001*time.Millisecond || len(c) != readings {
			t.Errorf("set by %v: commits at %v and %v, by %d readings; want 1.001s and 2.001s, by %d", step, before, after, len(c), readings)
		}
	}
}
