package proc

import (
	"math"
	"os/exec"
	"testing"
)

func TestWhetherProcessNumbersHaveComeRound(t *testing.T) {
	before := forkCount()
	if err := exec.CommandContext(t.Context(), "true").Run(); err != nil {
		t.Fatal(err)
	}
	if forkCount() <= before {
		t.Fatalf("%d forks before a process, and %d behind it", before, forkCount())
	}
	for name, c := range map[string]struct {
		pid, before int
		want        bool
	}{
		"the lowest number":          {1, before, true},
		"lower ones were given":      {math.MaxInt32, before, false},
		"enough forks for one round": {1, max(0, before-minForksBeforePIDWrap), false},
		"no count":                   {1, 0, false},
	} {
		if got := pidsStillAscending(c.pid, c.before); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
