package trial

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAStartLastsUntilTheProcessIsReadyOrConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, first, second := NewStartMonitor(), &trial{}, &trial{}
		app, relay := faults.App.Instance(0), faults.Relay.Instance(0)
		change := func(in *trial, id faults.Instance, what string) {
			m.observeProcess(in, &properties.Process{Instance: id.String(), What: what, HasReadyRule: id == app})
		}
		connect := func(in *trial, id faults.Instance) {
			m.observeWire(in, wire.Observation{Kind: wire.Open, Link: id.To(faults.Postgres)})
		}
		want := func(when string, underWay int, needed time.Duration) {
			t.Helper()
			if n, d := m.Status(); n != underWay || d != needed {
				t.Errorf("%s: %d starts are under way and one needs %v, want %d and %v", when, n, d, underWay, needed)
			}
		}
		change(first, app, history.ProcessStarted)
		change(first, relay, history.ProcessStarted)
		change(second, app, history.ProcessStarted)
		time.Sleep(time.Second)
		connect(first, app)
		want("an app with a readiness rule has connected", 3, 0)
		connect(first, relay)
		want("a relay without a rule has connected", 2, time.Second)
		time.Sleep(9 * time.Second)
		change(first, app, history.ProcessReady)
		want("the first app is ready", 1, 10*time.Second)
		time.Sleep(20 * time.Second)
		change(second, app, history.ProcessReady)
		want("the slower app is ready", 0, 10*time.Second)
		change(first, app, history.ProcessStarted)
		change(first, app, history.ProcessKilled)
		want("an app was killed during its start", 0, 10*time.Second)
	})
}

func TestTheCostOfAStartIsItsProcessorTime(t *testing.T) {
	for name, c := range map[string]struct{ used, want time.Duration }{
		"it computes":         {35 * time.Second, 35 * time.Second},
		"it sleeps":           {10 * time.Millisecond, 10 * time.Millisecond},
		"its time is unknown": {0, 20 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, in, app := NewStartMonitor(), &trial{}, faults.App.Instance(0)
			m.processorTime = func(int) time.Duration { return c.used }
			m.observeProcess(in, &properties.Process{Instance: app.String(), What: history.ProcessStarted, HasReadyRule: true})
			m.observeLaunch(in, app, 4711)
			time.Sleep(20 * time.Second)
			m.observeProcess(in, &properties.Process{Instance: app.String(), What: history.ProcessReady})
			if _, cost := m.Status(); cost != c.want {
				t.Errorf("%s: the start costs %v, want %v", name, cost, c.want)
			}
		})
	}
}
