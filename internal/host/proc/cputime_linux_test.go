package proc

import (
	"runtime"
	"strconv"
	"testing"
	"time"
)

func TestTimesOf(t *testing.T) {
	for line, want := range map[string][2]time.Duration{
		"1443390 2333209 7\n": {1443390, 2333209}, "0 0 0\n": {}, "": {}, "1": {}, "1 x 2": {}, "x 1 2": {},
	} {
		if ran, waited := parseSchedstat([]byte(line)); ran != want[0] || waited != want[1] {
			t.Errorf("%q: got %v and %v, want %v", line, ran, waited, want)
		}
	}
}

// Of more processes that spin than there are processors some wait; it counts for the
// one that started them.
func TestStarved(t *testing.T) {
	p, err := Start(t.Context(), Spec{Name: "spinners", Argv: []string{"sh", "-c",
		`i=0; while [ $i -lt $0 ]; do (while :; do :; done) & i=$((i+1)); done; wait`, strconv.Itoa(2 * runtime.NumCPU())}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := p.Kill(); err != nil {
			t.Error(err)
		}
	}()
	for end := time.Now().Add(time.Minute); p.Starved() < 50*time.Millisecond; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("they have waited for %v", p.Starved())
		}
	}
}

// Who sleeps toils for next to nothing, and who spins for all of the time, also through a
// process that it has started.
