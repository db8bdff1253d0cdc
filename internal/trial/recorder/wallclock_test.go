package recorder

import (
	"testing"
	"time"
)

func TestACommitKeepsItsPlaceWhenTheTimeOfDayIsSet(t *testing.T) {
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for step, readings := range map[time.Duration]int{0: 1, 3 * time.Millisecond: 2, -3 * time.Millisecond: 2, time.Hour: 2} {
		var c wallClock
		c.sampleIfDrifted(noon, 0)
		c.sampleIfDrifted(noon.Add(time.Second), time.Second)
		c.sampleIfDrifted(noon.Add(2*time.Second+step), 2*time.Second)
		before, after := c.toHistoryTime(noon.Add(1001*time.Millisecond)), c.toHistoryTime(noon.Add(2001*time.Millisecond+step))
		if before != 1001*time.Millisecond || after != 2001*time.Millisecond || len(c) != readings {
			t.Errorf("set by %v: commits at %v and %v, by %d readings; want 1.001s and 2.001s, by %d", step, before, after, len(c), readings)
		}
	}
}
