package outlook

import (
	"testing"
	"time"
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
