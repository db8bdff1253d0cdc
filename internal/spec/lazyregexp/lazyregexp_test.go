package lazyregexp

import (
	"strconv"
	"testing"
)

func TestRememberedAnswersStayRightAndFew(t *testing.T) {
	r := New(`0$`)
	for i := range 6 * maxNames {
		if n := i / 2; r.MatchName(strconv.Itoa(n)) != (n%10 == 0) || len(r.matchByName) > maxNames {
			t.Fatalf("the answer for %d is wrong, or %d names are too many", n, len(r.matchByName))
		}
	}
}

func TestAnInvalidPatternFailsATestThatNeverUsesIt(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("the pattern was accepted")
		}
	}()
	New(`(`)
}
