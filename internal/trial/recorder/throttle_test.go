package recorder

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// loopFor records a client that sends a request whenever it has its reply, in virtual time. It returns the total delay.
func loopFor(length, roundTrip time.Duration) (r *Recorder, delayed time.Duration) {
	now := time.Unix(0, 0)
	r = New(nil, nil, func() time.Time { return now })
	for r.Elapsed() < length {
		delay := r.Delay()
		now, delayed = now.Add(delay+roundTrip), delayed+delay
		r.Add(history.Event{Kind: history.KindWire, Wire: &history.Wire{What: history.WireRequest}})
		r.Add(history.Event{Kind: history.KindWire, Wire: &history.Wire{What: history.WireReply}})
	}
	return r, delayed
}

func TestALoopWithoutAPauseDoesNotFillTheHistory(t *testing.T) {
	if r, _ := loopFor(5*time.Minute, 100*time.Microsecond); r.ReachedLimit() != 0 {
		t.Errorf("the history is full with %d events", len(r.History()))
	}
}

func TestOrdinaryTrafficIsNotDelayed(t *testing.T) {
	for length, roundTrip := range map[time.Duration]time.Duration{2 * time.Second: 100 * time.Microsecond, 5 * time.Minute: 10 * time.Millisecond} {
		if _, delayed := loopFor(length, roundTrip); delayed != 0 {
			t.Errorf("a request every %v for %v was delayed by %v", roundTrip, length, delayed)
		}
	}
}
