package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// skipBetween takes n steps, and plays the exchanges before each.
func (w *world) skipBetween(n int, step time.Duration, exchanges ...history.Wire) {
	for range n {
		w.now += tick
		for _, x := range exchanges {
			w.exchange(x)
		}
		w.now += step
		w.add(history.Event{Clock: &history.ClockSkip{By: step}})
	}
}

func TestOnlyIdlePollsAfterAnOutageAllowLongSteps(t *testing.T) {
	idle := history.Wire{Link: relayToPostgres, Label: "select outbox idle"}
	for name, c := range map[string]struct {
		exchanges  []history.Wire
		steps      int
		isStillCut bool
		want       time.Duration
	}{
		"idle polls":           {[]history.Wire{idle}, minIdlePolls, false, maxIdleSkip},
		"too few of them":      {[]history.Wire{idle}, minIdlePolls / 2, false, maxLateSkip},
		"the outage goes on":   {[]history.Wire{idle}, minIdlePolls, true, maxLateSkip},
		"the backoff is over":  {[]history.Wire{idle}, 3 * minIdlePolls, false, maxLateSkip},
		"the relay sleeps":     {nil, minIdlePolls, false, maxLateSkip},
		"the relay tries":      {[]history.Wire{idle, {Link: "relay.0/broker", Label: "connect"}}, minIdlePolls, false, maxLateSkip},
		"the relay finds rows": {[]history.Wire{idle, {Link: relayToPostgres, Label: "select outbox", Rows: 1}}, minIdlePolls, false, maxLateSkip},
	} {
		w := owingAnEvent(t, unstated(), 1)
		w.fault(history.FaultFired, faults.Cut, "relay.0/broker", 0)
		if w.now += faults.MaxOutageForRetries; !c.isStillCut {
			w.fault(history.FaultHealed, faults.Cut, "relay.0/broker", 0)
		}
		w.skipBetween(c.steps, 10*time.Second, c.exchanges...)
		if got := w.fold.Pace().NextSkip(w.now); got != c.want {
			t.Errorf("%s: the step is %v, want %v", name, got, c.want)
		}
	}
}

func TestAProbeThatCausesNoWorkCostsNoRealTime(t *testing.T) {
	for rows, wantsStep := range map[int64]bool{0: true, 1: false} {
		w := owingAnEvent(t, unstated(), 1)
		w.skipBetween(10, maxSkip, history.Wire{Link: relayToPostgres, Label: "select outbox idle"})
		w.add(history.Event{Probe: &history.Probe{Kind: history.ProbeTime, Role: faults.Relay, Moved: time.Minute, OnClock: true}})
		w.exchange(history.Wire{Link: relayToPostgres, Label: "update outbox", Rows: rows})
		if got := w.fold.Pace().NextSkip(w.now); (got > 0) != wantsStep {
			t.Errorf("after a claim of %d rows the step is %v", rows, got)
		}
	}
}
