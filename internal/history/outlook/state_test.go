package outlook

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// newStateWorld returns a trial whose consumer is judged by its state alone, and has not yet applied the event of o1.
func newStateWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, stated())
	w.events[0].Trial.Consumers, w.events[0].Trial.StateKeeper, w.fold = nil, faults.Consumer, New(nil)
	for i := range w.events {
		w.fold.Observe(&w.events[i])
	}
	w.every(100*time.Millisecond, func() { w.exchange(history.Wire{Link: "consumer.0/postgres", Label: "select inbox idle"}) })
	w.place("o1")
	w.state(true)
	return w
}

func (w *world) state(differs bool) {
	s := history.State{Digest: fmt.Sprint(len(w.events))}
	if differs {
		s.Expected.UnmatchedCount = 1
	}
	w.reading(history.Ledger{Name: history.LedgerState, State: &s})
}

func TestWhatBecameOfAState(t *testing.T) {
	const order, restart = history.ProbeOrder, history.ProbeRestart
	for _, c := range []struct {
		name                   string
		held                   int64
		agreesAfter, broughtBy history.ProbeKind
		want                   history.Delivery
	}{
		{"it stays wrong", 0, "", "", history.Lost},
		{"the extra order overwrites the wrong row", 0, order, "", history.Lost},
		{"the consumer leaves its messages with the broker", 1, "", "", history.Stuck},
		{"the extra order wakes the consumer", 1, order, order, history.Stalled},
		{"a restart wakes the consumer", 1, restart, restart, history.Stalled},
		{"a lease ends", 1, history.ProbeTime, history.ProbeTime, history.Late},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newStateWorld(t)
			w.publish("o1")
			w.backlog(history.Backlog{Consumer: "billing", Pending: c.held})
			w.react[c.agreesAfter] = func() { w.state(false) }
			if c.agreesAfter == order {
				w.react[order] = func() { w.publish(extraEffect); w.state(false) }
			}
			if d := w.waitForVerdict().wantOutcome(t, c.want, c.broughtBy); !d.IsState() || d.Role != faults.Consumer {
				t.Errorf("the delay is %+v, want one of the consumer's state", d)
			}
		})
	}
}

func TestTheWaitLastsUntilTheStateAgrees(t *testing.T) {
	w := newStateWorld(t)
	w.publish("o1")
	w.after(5*time.Second, func() { w.state(false) })
	r := w.waitForVerdict()
	if wantAbout(t, "the wait ended", r.took, 5*time.Second); !r.IsComplete || len(r.probeAt) > 0 {
		t.Errorf("complete is %t after the probes %v", r.IsComplete, r.probeAt)
	}
}

func TestNoStateIsOwedWithoutTheEvent(t *testing.T) {
	if d := newStateWorld(t).waitForVerdict().wantOutcome(t, history.Stuck, ""); d.Order != "o1" {
		t.Errorf("the delay is %+v, want only that of the event", d)
	}
}

func TestAStateThatKeepsChangingIsProbed(t *testing.T) {
	w := newStateWorld(t)
	w.publish("o1")
	w.every(time.Second, func() { w.state(true) })
	w.waitForVerdict().wantOutcome(t, history.Lost, "")
}

func TestEachDifferenceGetsItsWholeTime(t *testing.T) {
	w := newStateWorld(t)
	w.publish("o1")
	w.react[history.ProbeTime] = func() { w.state(false) }
	first := w.waitForVerdict()
	w.place("o2")
	w.state(true)
	w.publish("o2")
	wantAbout(t, "the first probe came", w.waitForVerdict().probeAt[history.ProbeTime], first.probeAt[history.ProbeTime])
}
