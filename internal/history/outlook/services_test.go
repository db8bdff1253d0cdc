package outlook

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// The relay skips o1 and publishes newer events, as one does that finds a dead relay's lock on o1 in Redis.
func TestALeaseInASideService(t *testing.T) {
	redis := func(expiries ...time.Duration) []history.ServiceTimers {
		return []history.ServiceTimers{{Service: "redis", WasRead: true, Expiries: expiries}}
	}
	for _, c := range []struct {
		name     string
		services []history.ServiceTimers
		pending  int64
		// comesAfter counts from the first probe, and is 0 if the event never comes. An empty want means unknown.
		comesAfter time.Duration
		want       history.Delivery
	}{
		{"there is no service", nil, 1, 2 * time.Minute, history.Lost},
		{"no key expires", redis(), 1, 2 * time.Minute, history.Lost},
		{"it comes when a key expires", redis(2 * time.Minute), 1, 2 * time.Minute, history.Late},
		{"a key expires and it does not come", redis(2 * time.Minute), 1, 0, history.Lost},
		{"a key outlasts the wait", redis(10 * time.Minute), 1, 0, ""},
		{"a key has moved with the time", []history.ServiceTimers{{Service: "redis", WasRead: true, WasMoved: true, Expiries: []time.Duration{10 * time.Minute}}}, 1, 0, history.Lost},
		{"a key outlasts the wait, and nothing is pending", redis(10 * time.Minute), 0, 0, history.Lost},
		{"nothing is pending, and a short lock holds it", redis(30 * time.Second), 0, 30 * time.Second, history.Late},
		{"the service cannot be read", []history.ServiceTimers{{Service: "etcd"}}, 1, time.Minute, history.Late},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := owingAnEvent(t, stated(), c.pending)
			w.timeProbe.Services = c.services
			w.react[history.ProbeOrder] = func() { w.deliver(extraEvent) }
			if c.comesAfter > 0 {
				w.after(10*stated().Deadline.Time+c.comesAfter, func() { w.deliver("o1"); w.pending(0) })
			}
			r := w.waitForVerdict()
			if c.want == "" {
				if r.Step != GiveUp || len(r.Delays) > 0 || !strings.Contains(r.Why, "a key in the side service redis, which the harness cannot move, and which is 10m0s away") {
					t.Errorf("the wait ended with %q and the delays %+v", r.Why, r.Delays)
				}
				return
			}
			if len(r.Delays) != 1 || r.Delays[0].Outcome != c.want {
				t.Fatalf("the delays are %+v, want one that is %s", r.Delays, c.want)
			}
			if isNamed := r.Delays[0].Lateness.Service == "redis"; isNamed != (c.want == history.Late && c.services[0].WasRead) {
				t.Errorf("the lateness is %+v", r.Delays[0].Lateness)
			}
		})
	}
}

// The relay looks at no row while a dead relay's lock is in Redis.
func TestTheClockOutlastsALockInASideService(t *testing.T) {
	for _, lock := range []time.Duration{10 * time.Minute, time.Hour, 0} {
		w := owingAnEvent(t, stated(), 1)
		w.pollEvery, w.timeProbe = 0, history.Probe{OnClock: true, Services: []history.ServiceTimers{{Service: "redis", WasRead: true}}}
		if lock == 0 { // it never expires
			w.waitForVerdict().wantOutcome(t, history.Stuck, "")
			continue
		}
		w.timeProbe.Services[0].Expiries = []time.Duration{lock}
		w.react[history.ProbeTime] = func() {
			if w.moved >= lock && len(w.log) == 0 {
				w.deliver("o1")
				w.pending(0)
			}
		}
		w.waitForVerdict().wantOutcome(t, history.Late, history.ProbeTime)
	}
}

func TestWhenTheSetupHasDrained(t *testing.T) {
	for _, c := range []struct {
		name        string
		pending     int64 // negative without a pending query
		want        Step
		least, most time.Duration
	}{
		{"nothing is pending", 0, Finish, tick, time.Second},
		{"there is no pending query", -1, Finish, 2 * time.Second, 3 * time.Second},
		{"a row stays pending", 1, GiveUp, slowTimerTime, slowTimerTime + time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stated())
			if c.pending >= 0 {
				w.pending(c.pending)
			}
			since := w.now
			for w.fold.Pace().StepAfterSetup(since, w.now) == Wait && w.now < time.Hour {
				w.pass(tick)
			}
			if step, took := w.fold.Pace().StepAfterSetup(since, w.now), w.now-since; step != c.want || took < c.least || took > c.most {
				t.Errorf("the step is %v after %v", step, took)
			}
		})
	}
}

// A replica publishes o1 as soon as the leader's lock ends.
func TestAProbeDoesNotDeposeALivingLeader(t *testing.T) {
	const lock = 4 * time.Minute
	for _, c := range []struct {
		name                string
		isKilled, isRenewed bool
		want                history.Delivery
	}{
		{"the leader only renews its lock", false, true, history.Stuck},
		{"the leader abandons its lock", false, false, history.Late},
		{"the leader was killed", true, false, history.Late},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := owingAnEvent(t, unstated(), 1)
			w.start("relay.1")
			w.connect("relay.1/postgres")
			if c.isKilled {
				w.process("relay.0", history.ProcessKilled)
				w.startRelay()
			}
			takeOver := sync.OnceFunc(func() { w.deliver("o1"); w.pending(0) })
			w.timeProbe.Services = []history.ServiceTimers{{Service: "redis", WasRead: true, WasMoved: true, Expiries: []time.Duration{lock}}}
			w.react[history.ProbeTime] = func() {
				if q := w.fold.inquiries[0]; len(q.probes) == 1 && SparedKeyTime(q.probes[0].Probe) < lock {
					takeOver()
				}
			}
			if !c.isRenewed {
				w.after(lock, takeOver)
			}
			r := w.waitForVerdict()
			if len(r.Delays) == 0 || r.Delays[0].Outcome != c.want || (r.took < lock) != c.isKilled {
				t.Errorf("after %v the delays are %+v, want one that is %s", r.took, r.Delays, c.want)
			}
		})
	}
}
