package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// A relay that seems to poll slowly gets long waits. The time for which the harness holds a relay is no such pause.
func TestAHoldIsNotAPollInterval(t *testing.T) {
	for isHeld, want := range map[bool]time.Duration{true: 100 * time.Millisecond, false: 2 * time.Second} {
		w := newWorld(t, stated())
		if isHeld {
			w.add(history.Event{Kind: history.KindRelaysHeld})
		}
		w.now = w.lastPollAt + 2*time.Second - tick
		w.pass(time.Second)
		if got := w.fold.relays.polls.interval; got != want {
			t.Errorf("held %t: the poll interval is %v, want %v", isHeld, got, want)
		}
	}
}
