package outlook

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// A relay that seems to poll slowly gets long waits. The time for which the harness holds a relay is no such pause.
func TestAHoldIsNotAPollInterval(t *testing.T) {
	for isHeld, want := range map[bool]time.Duration{true: 100 * time.Millisecond, false: 2 * time.Second} {
		w := newWorld(t, stated())
		if isHeld {
			w.add(history.Event{Kind: history.KindRelaysHeld})
		}
		w.now = w.lastPollAt + 2*time.Second - tick
		w.pass(time.Second)
		if got := w.fold.relays.polls.interval; got != want {
			t.Errorf("held %t: the poll interval is %v, want %v", isHeld, got, want)
		}
	}
}

// owingABacklog returns a trial with a bulk step, in which the events of so many orders are missing.
func owingABacklog(t *testing.T, count int) (w *world, orders []string) {
	t.Helper()
	waits := stated()
	waits.HasBulk = true
	w = newWorld(t, waits)
	for i := range count {
		orders = append(orders, fmt.Sprint("b", i+1))
		w.place(orders[i])
	}
	w.pending(int64(count))
	return w, orders
}

// oneByOne does the work for one order after another, with the given pause before each.
func (w *world) oneByOne(pause time.Duration, orders []string, work func(order string)) {
	for i, order := range orders {
		w.after(time.Duration(i+1)*pause, func() { work(order) })
	}
}

func TestABacklogIsAwaitedForAsLongAsItShrinks(t *testing.T) {
	const pause = 5 * time.Second
	for name, play := range map[string]func(w *world, orders []string){
		"one event after another": func(w *world, orders []string) {
			w.oneByOne(pause, orders, func(order string) { w.deliver(order) })
		},
		"the relay first repeats old events": func(w *world, orders []string) {
			w.deliver(orders[1:]...)
			w.cut(relayToBroker)
			w.oneByOne(pause, orders[1:], w.publish)
			w.after(time.Duration(len(orders))*pause, func() { w.deliver(orders[0]) })
		},
		"the consumer first skips duplicates": func(w *world, orders []string) {
			w.deliver(orders[1:]...)
			w.publish(orders[0])
			held := int64(len(orders))
			w.oneByOne(pause, orders, func(string) {
				held--
				if w.backlog(history.Backlog{Consumer: "billing", Pending: held}); held == 0 {
					w.apply(orders[0])
				}
			})
			w.backlog(history.Backlog{Consumer: "billing", Pending: held})
		},
		"one poll takes longer than ten deadlines": func(w *world, orders []string) {
			w.pollEvery = 0
			reply := w.request(history.Wire{Link: relayToPostgres, Label: "select outbox", Rows: 100})
			w.after(28*time.Second, func() { w.add(reply) })
			w.after(29*time.Second, func() { w.deliver(orders...) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, orders := owingABacklog(t, 40)
			play(w, orders)
			if r := w.waitForVerdict(); !r.IsComplete || len(r.probeAt) > 0 {
				t.Errorf("step %d (%s) after %v and the probes %v", r.Step, r.Why, r.took, r.probeAt)
			}
		})
	}
}

// A long outage or other traffic leaves a backlog that no step of the scenario announces.
func TestABacklogBeforeOneOrderIsAwaitedWhileItShrinks(t *testing.T) {
	const length = 200
	queues := map[faults.Role]struct {
		setLength func(w *world, n int64)
		finish    func(w *world)
	}{
		faults.Relay: {(*world).pending, func(w *world) { w.deliver("o1") }},
		faults.Consumer: {
			func(w *world, n int64) { w.backlog(history.Backlog{Consumer: "billing", Pending: n}) },
			func(w *world) { w.apply("o1") },
		},
	}
	for role, queue := range queues {
		for _, shrinks := range []bool{true, false} {
			t.Run(fmt.Sprint(role, " shrinks ", shrinks), func(t *testing.T) {
				w := newWorld(t, stated())
				if w.place("o1"); role == faults.Consumer {
					w.publish("o1")
				}
				queue.setLength(w, length)
				round := int64(0)
				w.every(time.Second, func() {
					switch round++; {
					case !shrinks: // the role goes round in circles
						queue.setLength(w, length-round%2)
					case round == length:
						queue.finish(w)
						fallthrough
					case round < length:
						queue.setLength(w, length-round)
					}
				})
				r := w.waitForVerdict()
				if r.Step != Finish || r.IsComplete != shrinks || shrinks == (len(r.probeAt) > 0) {
					t.Errorf("step %d (%s), complete %t, after %v and the probes %v", r.Step, r.Why, r.IsComplete, r.took, r.probeAt)
				}
			})
		}
	}
}

func TestStallsDoNotEndTheWaitForAShrinkingBacklog(t *testing.T) {
	w, orders := owingABacklog(t, 2*MaxStalls)
	for _, order := range orders {
		w.stall(3 * time.Second)
		w.pass(tick)
		w.deliver(order)
		if o := w.fold.Ask(Question{Now: w.now}); o.Step == GiveUp {
			t.Fatalf("at %s: %s", order, o.Why)
		}
	}
}

// The extra order's event may go out first, while the older ones are still on their way.
func TestABacklogThatFollowsTheExtraOrderIsNotLost(t *testing.T) {
	w, orders := owingABacklog(t, 20)
	w.react[history.ProbeOrder] = func() {
		w.deliver(extraEvent)
		w.oneByOne(time.Second, orders, func(order string) { w.deliver(order) })
	}
	r := w.waitForVerdict()
	if len(r.Delays) != len(orders) || slices.ContainsFunc(r.Delays, func(d Delay) bool { return d.Outcome != history.Stalled }) {
		t.Errorf("the delays are %+v, want a stall of each order", r.Delays)
	}
}

func TestABacklogWithoutProgressGetsItsVerdictAsSoonAsThreeOrders(t *testing.T) {
	few := owingAnEvent(t, stated(), 1)
	many, orders := owingABacklog(t, 300)
	many.deliver(orders[0])
	round := int64(0)
	many.every(time.Second, func() { // it repeats one event, and claims and releases the other rows
		round++
		many.publishWithoutMark(orders[0])
		many.pending(299 - 100*(round%2))
	})
	want := few.waitForVerdict().took
	if r := many.waitForVerdict(); r.Step != Finish || r.took > want+5*time.Second {
		t.Errorf("step %d after %v, want a verdict after %v", r.Step, r.took, want)
	}
}

// A relay that keeps a timestamp as its cursor skips the rows that an elapse has moved behind it. That is no bug.
func TestARelayThatOutlivesAnElapseIsRestartedBeforeItIsAccused(t *testing.T) {
	for name, c := range map[string]struct {
		isNewProcess, restartHelps bool
		want                       history.Delivery
	}{
		"the restart helps":         {false, true, history.Stalled},
		"the restart does not help": {false, false, history.Lost},
		"the process is newer":      {true, true, history.Lost},
	} {
		t.Run(name, func(t *testing.T) {
			w := owingAnEvent(t, stated(), 1)
			w.fault(history.FaultFired, faults.Elapse, "postgres", 0)
			w.fault(history.FaultHealed, faults.Elapse, "postgres", 0)
			if c.isNewProcess {
				w.startRelay()
			}
			w.react[history.ProbeOrder] = func() { w.deliver(extraEvent) }
			if c.restartHelps {
				w.react[history.ProbeRestart] = func() { w.deliver("o1") }
			}
			if d := w.waitForVerdict().Delays; len(d) != 1 || d[0].Outcome != c.want || d[0].MayComeFromElapse != (c.want == history.Stalled) {
				t.Errorf("the delays are %+v, want one that is %s", d, c.want)
			}
		})
	}
}
