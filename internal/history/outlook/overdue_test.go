package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// An overdue event lets a trial go on beyond the time budget, so a slow start must not make an event overdue.
func TestAnEventIsNotOverdueWhileItsRelayStarts(t *testing.T) {
	w := newWorld(t, stated())
	w.place("o1")
	w.pollEvery = 0
	w.start("relay.0")
	isOverdueAfter := func(d time.Duration) bool {
		w.pass(d)
		return w.fold.Ask(Question{Now: w.now}).IsOverdue
	}
	if isOverdueAfter(20 * second) {
		t.Error("the event is overdue before the relay has connected")
	}
	w.connect(relayToPostgres)
	if early, late := isOverdueAfter(second), isOverdueAfter(2*second); early || !late {
		t.Errorf("overdue within the deadline: %t, and after it: %t", early, late)
	}
}

func TestAnEventOfALargeWorkloadIsNotOverdueBeforeItsProbe(t *testing.T) {
	for _, hasBulk := range []bool{true, false} {
		waits := stated()
		waits.HasBulk = hasBulk
		w := newWorld(t, waits)
		w.place("o1")
		w.pass(5 * second)
		if got := w.fold.Ask(Question{Now: w.now}).IsOverdue; got == hasBulk {
			t.Errorf("with a bulk step: %t; overdue: %t", hasBulk, got)
		}
	}
}

func TestAnEventIsPassedOverOnlyByARelayThatPolls(t *testing.T) {
	for pollEvery, want := range map[time.Duration]bool{10 * second: true, 0: false} {
		w := owingAnEvent(t, unstated(), 1)
		w.pollEvery = pollEvery
		isPassedOverAfter := func(d time.Duration) bool {
			w.pass(d)
			return w.fold.Ask(Question{Now: w.now}).IsPassedOver
		}
		if early, late := isPassedOverAfter(15*second), isPassedOverAfter(15*second); early || late != want {
			t.Errorf("with a poll every %v, passed over after 15 s: %t, and after 30 s: %t", pollEvery, early, late)
		}
	}
}

func TestASlowPollerPollsOnceBeforeTheTimeIsMovedEarly(t *testing.T) {
	early := unstated()
	early.MoveTimeEarly = true
	w := owingAnEvent(t, early, 1)
	w.pollEvery = 10 * second
	w.leaseEndsAfter(time.Minute)
	if at := w.waitForVerdict().probeAt[history.ProbeTime]; at > 11*second {
		t.Errorf("the time was moved after %v", at)
	}
}

func TestARelayThatAwaitsItsFirstAnswerIsNotCalledAbsent(t *testing.T) {
	for isAsking, want := range map[bool]Step{true: Wait, false: GiveUp} {
		w := newEmptyWorld(t, stated())
		w.start("relay.0")
		w.add(history.Event{Wire: &history.Wire{Link: relayToPostgres, Conn: len(relayToPostgres), What: history.WireOpen}})
		if isAsking {
			w.request(history.Wire{Link: relayToPostgres, Label: "connect"})
		}
		w.place("o1")
		w.pass(3 * second)
		if got := w.fold.Ask(Question{Now: w.now}); got.Step != want {
			t.Errorf("with an open request: %t; step %v, want %v: %s", isAsking, got.Step, want, got.Why)
		}
	}
}
