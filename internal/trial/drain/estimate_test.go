package drain

import (
	"testing"
	"time"
)

func TestTheTimeLeftFollowsFromTheRateSinceTheBacklogBeganToShrink(t *testing.T) {
	var e estimate
	for second, c := range []struct{ work, secondsLeft int }{{1000, 0}, {1000, 0}, {900, 9}, {500, 2}, {500, 0}, {600, 0}, {400, 2}, {0, 0}} {
		left, isShrinking := e.timeLeft(c.work, time.Duration(second)*time.Second)
		if left != time.Duration(c.secondsLeft)*time.Second || isShrinking != (c.secondsLeft > 0) {
			t.Errorf("after %d s with %d left: %v and %t, want %d s", second, c.work, left, isShrinking, c.secondsLeft)
		}
	}
}
