package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// skipBetween takes n steps, and plays the exchanges before each.
func (w *world) skipBetween(n int, step time.Duration, exchanges ...history.Wire) {
	for range n {
		w.now += tick
		for _, x := range exchanges {
			w.exchange(x)
		}
		w.now += step
		w.add(history.Event{Clock: &history.ClockSkip{By: step}})
	}
}

// With steps of five minutes, a relay that requeued its failed rows at every 600th poll seemed to lose them.
func TestARelayPollsHundredsOfTimesAfterTheLongOutage(t *testing.T) {
	w := owingAnEvent(t, unstated(), 1)
	w.fault(history.FaultFired, faults.Cut, "relay.0/broker", 0)
	w.now += faults.MaxOutageForRetries
	w.fault(history.FaultHealed, faults.Cut, "relay.0/broker", 0)
	polls := 0
	for end := w.now + outageBackoffFactor*faults.MaxOutageForRetries; w.now < end; polls++ {
		w.skipBetween(1, w.fold.Pace().NextSkip(w.now), history.Wire{Link: relayToPostgres, Label: "select outbox idle"})
	}
	if polls < 380 {
		t.Errorf("the relay polled %d times", polls)
	}
}

func TestAProbeThatCausesNoWorkCostsNoRealTime(t *testing.T) {
	for rows, wantsStep := range map[int64]bool{0: true, 1: false} {
		w := owingAnEvent(t, unstated(), 1)
		w.skipBetween(10, maxSkip, history.Wire{Link: relayToPostgres, Label: "select outbox idle"})
		w.add(history.Event{Probe: &history.Probe{Kind: history.ProbeTime, Role: faults.Relay, Moved: time.Minute, OnClock: true}})
		w.exchange(history.Wire{Link: relayToPostgres, Label: "update outbox", Rows: rows})
		if got := w.fold.Pace().NextSkip(w.now); (got > 0) != wantsStep {
			t.Errorf("after a claim of %d rows the step is %v", rows, got)
		}
	}
}
