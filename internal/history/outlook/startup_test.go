package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestOnlyBoundedWorkExtendsAStart(t *testing.T) {
	const timeout = 10 * time.Second
	relay, consumer := faults.Relay.Instance(0), faults.Consumer.Instance(0)
	for name, c := range map[string]struct {
		starts faults.Instance
		// first comes right after the start, and second comes later.
		first, second func(w *world)
		isProgress    bool
	}{
		"a missing event":                  {relay, func(w *world) { w.publish("b2") }, func(w *world) { w.publish("b3") }, true},
		"an event of the previous process": {relay, func(w *world) { w.publish("b2") }, func(w *world) { w.publish("b1") }, true},
		"the same event again":             {relay, func(w *world) { w.publish("b2") }, func(w *world) { w.publish("b2") }, false},
		"an event of no order":             {relay, func(w *world) { w.publish("b2") }, func(w *world) { w.publish("heartbeat") }, false},
		"the same event under a new id": {relay, func(w *world) { w.publish("b2") }, func(w *world) {
			w.exchange(history.Wire{Link: relayToBroker, Label: "publish", Order: "b2", EventID: "new"})
		}, false},
		"an event of another replica": {relay, func(w *world) { w.publish("b2") }, func(w *world) {
			w.exchange(history.Wire{Link: "relay.1/broker", Label: "publish", Order: "b3", EventID: "e-b3"})
		}, false},
		"an effect, for a relay":   {relay, func(w *world) { w.publish("b2") }, func(w *world) { w.apply("b2") }, false},
		"a missing effect":         {consumer, func(w *world) { w.apply("b1") }, func(w *world) { w.deliver("b2") }, true},
		"the same effect again":    {consumer, func(w *world) { w.apply("b1") }, func(w *world) { w.apply("b1") }, false},
		"an event, for a consumer": {consumer, func(w *world) { w.apply("b1") }, func(w *world) { w.publish("b2") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := owingABacklog(t, 3)
			w.publish("b1")
			w.process(c.starts.String(), history.ProcessKilled)
			w.add(history.Event{Process: &history.Process{Instance: c.starts.String(), What: history.ProcessStarted, HasReadyRule: true, StartTimeout: timeout}})
			w.pass(time.Second)
			c.first(w)
			want := w.now
			w.pass(timeout / 2)
			if c.second(w); c.isProgress {
				want = w.now
			}
			if got := w.fold.Pace().LastStartProgress(c.starts); got != want {
				t.Errorf("the last progress was at %v, want %v", got, want)
			}
			if h := &w.fold.health; h.whyUnhealthy(want+timeout-tick, false) == "" || h.whyUnhealthy(want+timeout, false) != "" {
				t.Errorf("the wait for readiness does not end at %v", want+timeout)
			}
		})
	}
}

func TestATakeoverIsNotASlowStart(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{20 * time.Second: 200 * time.Second, 2 * time.Minute: history.MaxTimeToConnect} {
		w := newEmptyWorld(t, unstated())
		w.start("relay.0")
		w.pass(time.Second)
		w.connect(relayToPostgres)
		w.start("relay.1")
		w.cut(relayToPostgres)
		w.pass(took)
		w.connect("relay.1/postgres")
		w.start("relay.2")
		wantAbout(t, "the start of a further standby ends", w.fold.health.atWorkSince(w.fold.publisher)-w.now, want)
	}
}
