package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAHeartbeatIsNoPollOfAKnownOutbox(t *testing.T) {
	for outbox, want := range map[string]int{"outbox": 2, "a table that the relay reads through a view": 20} {
		w := newEmptyWorld(t, stated())
		w.add(history.Event{Trial: &history.Trial{Roles: []string{"relay"}, Baseline: &history.Baseline{Outbox: []string{outbox}}}})
		w.startRelay()
		w.pollEvery = time.Second
		w.every(100*time.Millisecond, func() { w.exchange(history.Wire{Link: relayToPostgres, Label: "update heartbeat", Write: true}) })
		since := w.now
		if w.pass(2 * time.Second); w.fold.relays.polls.countSince(since) != want {
			t.Errorf("%s: %d polls, want %d", outbox, w.fold.relays.polls.countSince(since), want)
		}
	}
}
