package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestALongStepDoesNotFallIntoAConsumersWork(t *testing.T) {
	claim := history.Wire{Link: "consumer.0/postgres", What: history.WireReply, Label: "update inbox", Rows: 1}
	for name, c := range map[string]struct {
		traffic            history.Wire
		isApplied, isShort bool
	}{
		"a delivery":      {history.Wire{Link: "consumer.0/broker", What: history.WirePush, Label: "deliver"}, false, true},
		"a claimed row":   {claim, false, true},
		"nothing is owed": {claim, true, false},
		"a pool's ping":   {history.Wire{Link: claim.Link, What: history.WireReply, Label: "select", Rows: 1}, false, false},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		if w.publish("o1"); c.isApplied {
			w.apply("o1")
		}
		passage := Passage{workedAt: w.fold.relays.lastWorkAt}
		w.now += time.Second
		w.add(history.Event{Wire: &c.traffic})
		if step := passage.NextStep(w.fold.Pace(), time.Hour, ClockRoom{LongestStep: time.Hour}); step < time.Second != c.isShort {
			t.Errorf("%s: the step is %v", name, step)
		}
	}
}

func TestALeaseMayHoldBackARowThatIsOnlyPending(t *testing.T) {
	for pending, want := range map[int64]bool{0: false, 1: true} {
		f := New(nil)
		f.ledgers.pending = &pending
		if got := f.Pace().MayLeaseHoldBack(false); got != want {
			t.Errorf("with %d pending rows: got %t", pending, got)
		}
		if !f.Pace().MayLeaseHoldBack(true) {
			t.Errorf("with %d pending rows, no lease may hold back an unfinished request", pending)
		}
	}
}
