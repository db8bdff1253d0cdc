package outlook

import (
	"strconv"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// sendWithNewID publishes a message about o1. The id is also its key, so each has another route.
func (w *world) sendWithNewID(m history.Message) {
	m.Position, m.Order, m.EventID = uint64(len(w.log)+1), "o1", "e-"+strconv.Itoa(len(w.log))
	w.exchange(history.Wire{Link: relayToBroker, Label: "publish", Order: m.Order, EventID: m.EventID, Route: m.EventID})
	w.log = append(w.log, m)
	w.reading(history.Ledger{Name: history.LedgerLog, Log: w.log})
	w.mark()
	w.apply(strconv.Itoa(len(w.log) - 1))
}

func TestRepeatsAreCountedWhateverTheirIDs(t *testing.T) {
	const forEver = 1 << 20
	equal := func(string) history.Message { return history.Message{Content: "a"} }
	for name, c := range map[string]struct {
		message      func(n string) history.Message
		count, usual int
		isBacklog    bool
		want         string
	}{
		"equal messages":            {message: equal, count: forEver, want: "e-0"},
		"a serial id in the body":   {message: func(n string) history.Message { return history.Message{Content: n, ContentWithoutID: "a"} }, count: forEver, want: "e-0"},
		"repeats that end":          {message: equal, count: 8},
		"as many as without faults": {message: equal, count: 100, usual: 100},
		"a backlog of equal rows":   {message: equal, count: 100, isBacklog: true},
		"different contents":        {message: func(n string) history.Message { return history.Message{Content: n} }, count: forEver},
		"different types":           {message: func(n string) history.Message { return history.Message{Type: n} }, count: forEver},
	} {
		w := newWorld(t, stated())
		w.events[0].Trial.Baseline = &history.Baseline{Events: map[string]int{"o1": c.usual}}
		w.place("o1")
		w.every(time.Second, func() {
			if len(w.log) < c.count {
				w.sendWithNewID(c.message(strconv.Itoa(len(w.log))))
			}
			if c.isBacklog {
				w.pending(int64(c.count - len(w.log)))
			}
		})
		w.pass(3 * time.Second)
		if r := w.waitForVerdict(); r.Step != Finish || r.Drain.Restless != c.want {
			t.Errorf("%s: step %d (%s) with the endless event %q, want %q", name, r.Step, r.Why, r.Drain.Restless, c.want)
		}
	}
}

func TestAScheduledRelayThatSendsInEveryRunGetsAVerdict(t *testing.T) {
	for isEqual, want := range map[bool]string{true: "e-0", false: ""} {
		w, runs := newEmptyWorld(t, stated()), 0
		w.events[0].Trial.Schedule = &history.Schedule{Every: 10 * time.Minute, Instances: []string{"relay.0"}}
		w.fold.Observe(&w.events[0])
		w.startRelay()
		w.place("o1")
		w.every(time.Second, func() {
			if !w.fold.IsRunDue("relay.0", w.now) {
				return
			}
			runs++
			events := scheduledInstance("relay.0").run(runs, history.RunSucceeded)
			w.add(events[0])
			w.now += tick
			w.sendWithNewID(history.Message{Content: map[bool]string{false: strconv.Itoa(runs)}[isEqual]})
			w.add(events[1])
		})
		if r := w.waitForVerdict(); r.Step != Finish || r.Drain.Restless != want || runs > 20 {
			t.Errorf("step %d (%s) after %d runs with the endless event %q, want %q", r.Step, r.Why, runs, r.Drain.Restless, want)
		}
	}
}
