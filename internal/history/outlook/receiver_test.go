package outlook

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// withHeader changes the trial's header, and folds the history again.
func (w *world) withHeader(change func(*history.Trial)) *world {
	change(w.events[0].Trial)
	w.fold = New(nil)
	for i := range w.events {
		w.fold.Observe(&w.events[i])
	}
	return w
}

func TestTheWaitEndsWhenAnEventIsGivenUpAfterAnAttempt(t *testing.T) {
	for _, wasTried := range []bool{true, false} {
		w := newWorld(t, stated()).withHeader(func(head *history.Trial) { head.GivesUp = true })
		if w.place("o1"); wasTried {
			w.refuse("o1")
		}
		w.reading(history.Ledger{Name: history.LedgerGivenUp, GivenUp: []string{"o1"}})
		w.pending(0)
		w.backlog(history.Backlog{Consumer: "billing"})
		if r := w.waitForVerdict(); r.IsComplete != wasTried || (len(r.probeAt) == 0) != wasTried {
			t.Errorf("tried: %v, but complete: %v, with the probes %v", wasTried, r.IsComplete, r.probeAt)
		}
	}
}

func TestProbesIncludeAReceiverOnlyIfItFailsWhileHealthy(t *testing.T) {
	for name, c := range map[string]struct {
		afterFault   func(*world)
		withConsumer bool
	}{
		"the sender never tries again": {func(*world) {}, false},
		"the consumer keeps refusing":  {func(w *world) { w.every(time.Second, func() { w.refuse("o1") }) }, true},
		"the consumer does not answer": {func(w *world) {
			w.add(history.Event{Wire: &history.Wire{Link: consumerToBroker, Conn: 99, What: history.WirePush, Label: "deliver"}})
		}, true},
	} {
		w := newWorld(t, stated()).withHeader(func(head *history.Trial) {
			head.Destination, head.Roles = brokers.HTTP, []string{"relay", "consumer"}
		})
		w.place("o1")
		w.fault(history.FaultFired, faults.Cut, "consumer.0/postgres", 0)
		w.refuse("o1")
		w.pass(tick)
		w.fault(history.FaultHealed, faults.Cut, "consumer.0/postgres", 0)
		c.afterFault(w)
		if r := w.waitForVerdict(); len(r.probeAt) == 0 {
			t.Errorf("%s: nothing was probed", name)
		}
		if slices.ContainsFunc(w.events, func(e history.Event) bool { return e.Probe != nil && e.Probe.WithConsumer != c.withConsumer }) {
			t.Errorf("%s: a probe's WithConsumer is not %v", name, c.withConsumer)
		}
	}
}

func TestTheWaitEndsWhenAnEventIsParkedInAnAcceptedQueue(t *testing.T) {
	for queue, isAccepted := range map[string]bool{"aside": true, "other": false} {
		w := newWorld(t, stated()).withHeader(func(head *history.Trial) { head.DeadLetterQueues = []string{"aside"} })
		w.place("o1")
		w.publish("o1")
		id := history.NewView(w.events).LatestReading(history.LedgerLog).Log[0].EventID
		w.add(history.Event{Wire: &history.Wire{Link: consumerToBroker, Conn: 99, What: history.WirePush, Label: "deliver", EventID: id}})
		w.cut("consumer.0/postgres")
		w.reading(history.Ledger{Name: history.LedgerDeadLetters, DeadLetters: []history.DeadLetter{{Queue: queue, EventID: id}}})
		w.backlog(history.Backlog{Consumer: "billing"})
		if r := w.waitForVerdict(); r.IsComplete != isAccepted || (len(r.probeAt) == 0) != isAccepted {
			t.Errorf("in %s, complete: %v, with the probes %v", queue, r.IsComplete, r.probeAt)
		}
	}
}
