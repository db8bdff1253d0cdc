package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// newWorldWithHandlers returns a trial without a broker, in which o1 has committed.
func newWorldWithHandlers(t *testing.T) *world {
	t.Helper()
	waits := unstated()
	waits.ConnectsOnDemand = true
	w := &world{t: t, now: tick, fold: New(nil), pollEvery: 100 * time.Millisecond}
	w.add(history.Event{Trial: &history.Trial{
		Destination: brokers.None, Roles: []string{"relay"}, Handlers: []string{"email", "invoice"}, Faults: []string{"a fault"}, Waits: &waits,
	}})
	w.start("relay.0")
	w.connect(relayToPostgres)
	w.pass(time.Second)
	w.place("o1")
	return w
}

// handle adds effects that name the order by its row's id.
func (w *world) handle(handlers ...string) {
	for _, handler := range handlers {
		w.log = append(w.log, history.Message{Position: uint64(len(w.log) + 1), Order: "1", EventID: handler + " 1", Handler: handler})
	}
	w.reading(history.Ledger{Name: history.LedgerLog, Log: w.log})
}

func TestAnOrderNeedsAnEffectOfEachHandler(t *testing.T) {
	w := newWorldWithHandlers(t)
	step := func(what string, wantMissing int, do func()) {
		do()
		if missing, _ := w.fold.CountMissing(); missing != wantMissing {
			t.Errorf("after %s, %d orders lack an effect, want %d", what, missing, wantMissing)
		}
	}
	loseLastEffect := func() {
		w.log = w.log[:len(w.log)-1]
		w.handle()
	}
	step("two effects of one handler", 1, func() { w.handle("email", "email") })
	step("the other handler's effect", 0, func() { w.handle("invoice") })
	step("a cleanup", 0, loseLastEffect)
	step("a failover", 1, func() {
		w.reading(history.Ledger{Name: history.LedgerUndone})
		w.handle()
	})
	step("the handler's next run", 0, func() { w.handle("invoice") })
}

func TestATrialWaitsForAHandlerThatMayRunAgain(t *testing.T) {
	elapse := func(w *world) {
		w.fault(history.FaultFired, faults.Elapse, "postgres", 0)
		w.fault(history.FaultHealed, faults.Elapse, "postgres", 0)
	}
	for _, c := range []struct {
		name  string
		setUp func(*world)
		want  time.Duration
	}{
		{"nothing is pending after a cut", func(w *world) { w.cut(relayToPostgres); w.pending(0) }, 0},
		{"there is no pending query", func(w *world) { w.cut(relayToPostgres) }, 2 * second},
		{"time has passed", func(w *world) { elapse(w); w.pending(0) }, 2 * second},
		{"time has passed, and a row is still pending", func(w *world) { elapse(w); w.pending(1) }, slowTimerTime},
	} {
		w := newWorldWithHandlers(t)
		w.pass(time.Minute)
		w.handle("email", "invoice")
		c.setUp(w)
		began := w.now
		for w.fold.Ask(Question{Now: w.now}).Step == Wait {
			w.pass(tick)
		}
		if waited := w.now - began; waited < c.want || waited > c.want+second/2 {
			t.Errorf("%s: the trial waited %v, want %v", c.name, waited, c.want)
		}
	}
}
