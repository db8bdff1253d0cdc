package sweep

import (
	"testing"
	"time"
)

func TestASweepIsSlowOnlyForWhatTakesMostOfItsTime(t *testing.T) {
	s := secondsByActivity{}
	s.add(map[string]time.Duration{"leases": 90 * time.Second, "starts": 10 * time.Second}, false)
	for cells, want := range map[int]string{3: "", 30: "most time goes to leases, 3 s for each cell", 300: ""} {
		if got := s.describeDominantActivity(cells); got != want {
			t.Errorf("after %d cells: %q, want %q", cells, got, want)
		}
	}
	s.add(map[string]time.Duration{"leases": 90 * time.Second}, true)
	if got := s.describeDominantActivity(30); got != "" {
		t.Errorf("replays took as long, and it says %q", got)
	}
}
