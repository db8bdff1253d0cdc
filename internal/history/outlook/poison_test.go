package outlook

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// newPoisonedWorld returns a trial in which the poison orders p1, p2 and so on have committed.
func newPoisonedWorld(t *testing.T, count int) *world {
	t.Helper()
	w := newWorld(t, stated())
	for i := range count {
		w.events[0].Trial.Poison = append(w.events[0].Trial.Poison, fmt.Sprint("p", i+1))
	}
	w.fold = New(nil)
	for i := range w.events {
		w.fold.Observe(&w.events[i])
	}
	for _, order := range w.events[0].Trial.Poison {
		w.place(order)
	}
	w.pending(int64(count))
	return w
}

func (w *world) refuse(order string) {
	w.exchange(history.Wire{Link: relayToPostgres, Label: "select outbox", Rows: 1})
	w.exchange(history.Wire{Link: relayToBroker, Label: "publish", Order: order, EventID: "e-" + order, Error: "too large"})
}

func (w *world) retryForEver(order string) {
	w.pollEvery = 0
	w.every(5*tick, func() { w.refuse(order) })
}

func TestPoisonThatIsRetriedForEverKeepsNoTrialWaiting(t *testing.T) {
	w := newPoisonedWorld(t, 1)
	w.retryForEver("p1")
	w.place("o1")
	w.deliver("o1")
	wantAbout(t, "the next step", w.wait(Question{Purpose: ForNextStep}).took, 0)
	r := w.waitForVerdict()
	if wantAbout(t, "the end", r.took, 2*second-10*tick); !r.IsComplete || r.Drain.Restless != "" {
		t.Errorf("the wait ends with %+v", r.Outlook)
	}
}

func TestATrialWaitsUntilPoisonHasBeenTried(t *testing.T) {
	w := newPoisonedWorld(t, 1)
	w.after(10*second, func() { w.refuse("p1") })
	wantAbout(t, "the end", w.waitForVerdict().took, 12*second)
}

func TestOnlyTheCustomerOfPoisonMayWaitBehindIt(t *testing.T) {
	for customer, isDue := range map[string]bool{"customer of p1": false, "another": true} {
		w := newPoisonedWorld(t, 1)
		w.retryForEver("p1")
		w.add(history.Event{Call: &history.Call{Order: "o1", Customer: customer}})
		w.reading(history.Ledger{Name: history.LedgerCommitted, Committed: append(w.rows, history.Row{Order: "o1"})})
		w.pending(2)
		if r := w.waitForVerdict(); isDue {
			r.wantOutcome(t, history.Stuck, "")
		} else if !r.IsComplete || len(r.probeAt) > 0 {
			t.Errorf("the wait for the same customer ends with %+v", r.Outlook)
		}
	}
}

// Each of these relays needs a minute to get past the poison, which is three times as long as a stuck relay gets.
func TestARelayThatWorksItsWayThroughPoisonGetsItsTime(t *testing.T) {
	for name, step := range map[string]func(w *world, i int){
		"tries one after another":      func(w *world, i int) { w.refuse(fmt.Sprint("p", i)) },
		"sets one after another aside": func(w *world, i int) { w.refuse("p1"); w.pending(int64(7 - i)) },
	} {
		w := newPoisonedWorld(t, 6)
		w.place("o1")
		w.pending(7)
		for i := 1; i <= 6; i++ {
			w.after(time.Duration(i)*10*second, func() { step(w, i) })
		}
		w.after(61*second, func() { w.deliver("o1") })
		if r := w.waitForVerdict(); !r.IsComplete || len(r.probeAt) > 0 {
			t.Errorf("a relay that %s: %+v, probes %v", name, r.Outlook, r.probeAt)
		}
	}
}
