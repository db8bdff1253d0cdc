package history

import (
	"math"
	"reflect"
	"testing"
	"time"
)

func TestTurnsFindStalls(t *testing.T) {
	var turns StallDetector
	var found []Stall
	for _, now := range []time.Duration{
		time.Hour,                        // the first turn has nothing before it
		time.Hour + StallThreshold,       // just in time
		time.Hour + 2*StallThreshold + 1, // too late
		time.Hour + 2*StallThreshold + 2, // again in time
		2 * time.Hour, 2*time.Hour + 1,   // too late, and on from there
		2*time.Hour + 1, 2*time.Hour + 1 - 20, // time never runs backwards; if it does, nothing stood still
	} {
		if s, stood := turns.Tick(now); stood {
			found = append(found, s)
		}
	}
	want := []Stall{
		{From: time.Hour + StallThreshold, For: StallThreshold + 1},
		{From: time.Hour + 2*StallThreshold + 2, For: time.Hour - 2*StallThreshold - 2},
	}
	if !reflect.DeepEqual(found, want) {
		t.Errorf("found %v, want %v", found, want)
	}
}

func TestWaited(t *testing.T) {
	stall := func(from, length time.Duration) Stall { return Stall{From: from, For: length} }
	tests := []struct {
		name        string
		stalls      []Stall
		from, until time.Duration
		want        time.Duration
	}{
		{"nothing stood still", nil, 3, 10, 7},
		{"before it", []Stall{stall(0, 2)}, 3, 10, 7},
		{"into its beginning", []Stall{stall(1, 4)}, 3, 10, 5},
		{"in the midst", []Stall{stall(4, 3)}, 3, 10, 3},
		{"twice, in any order", []Stall{stall(6, 2), stall(4, 1)}, 3, 10, 2},
		{"to its end", []Stall{stall(4, 6)}, 3, 10, 0},
		{"past its end", []Stall{stall(4, 60)}, 3, 10, 0},
		{"after it", []Stall{stall(10, 60)}, 3, 10, 7},
		{"backwards", nil, 10, 3, 0},
		{"without end", []Stall{stall(4, math.MaxInt64)}, 3, 10, 0},
		{"for ever", nil, math.MinInt64, math.MaxInt64, math.MaxInt64},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := ElapsedSinceLastStall(test.stalls, test.from, test.until); got != test.want {
				t.Errorf("%d, want %d", got, test.want)
			}
		})
	}
}
