//go:build whole

package goclock_test

import (
	"strings"
	"testing"
	"time"
)

// Such a program has a loader, which preloads the clock's library, and no C library. Its build compiles the runtime again.
func TestAPositionIndependentProgramFollowsTheClock(t *testing.T) {
	wantToFollow(t, build(t, "go build -o $OUT -buildmode=pie"))

	program, c := build(t, "go build -o $OUT -buildmode=pie -toolexec="), usedClock(t)
	pid, output := start(t, program, c.Env(nil))
	wantTime(t, output, time.Now())
	if why := whyNotOnClock(c, pid); !strings.Contains(why, "no build step has put on the clock") {
		t.Errorf("without the link step the reason is %q", why)
	}
}
