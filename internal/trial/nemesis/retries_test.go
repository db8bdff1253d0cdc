package nemesis

import (
	"testing"
	"time"
)

func TestTheShortOutageGrowsOnlyForStretchedFastRetries(t *testing.T) {
	for interval, want := range map[time.Duration]time.Duration{
		100 * time.Millisecond:  25 * time.Second,
		time.Second:             25 * time.Second,
		1400 * time.Millisecond: 28 * time.Second,
		1800 * time.Millisecond: 36 * time.Second,
		2 * time.Second:         25 * time.Second,
		5 * time.Second:         25 * time.Second,
	} {
		var lasted time.Duration
		for lasted < time.Minute && !hasOutlastedFastRetries(1+int(lasted/interval), lasted) {
			lasted += 100 * time.Millisecond
		}
		if lasted != want {
			t.Errorf("with attempts that are %v apart, the outage lasts %v, want %v", interval, lasted, want)
		}
	}
}
