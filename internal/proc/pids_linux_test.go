package proc

import (
	"math"
	"os/exec"
	"testing"
)

func TestWhetherProcessNumbersHaveComeRound(t *testing.T) {
	before := forks()
	if err := exec.CommandContext(t.Context(), "true").Run(); err != nil {
		t.Fatal(err)
	}
	if forks() <= before {
		t.Fatalf("%d forks before a process, and %d behind it", before, forks())
	}
	for name, c := range map[string]struct {
		pid, before int
		want        bool
	}{
		"the lowest number":          {1, before, true},
		"lower ones were given":      {math.MaxInt32, before, false},
		"enough forks for one round": {1, max(0, before-roundLeast), false},
		"no count":                   {1, 0, false},
	} {
		if got := stillRising(c.pid, c.before); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
