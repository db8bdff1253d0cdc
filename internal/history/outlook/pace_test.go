package outlook

import (
	"strconv"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestWhenTheWorkloadGoesOnWithoutTheEvent(t *testing.T) {
	for name, c := range map[string]struct {
		setUp func(*world)
		want  time.Duration
	}{
		"the relay polls":         {func(*world) {}, 2 * second},
		"the relay does not poll": {func(w *world) { w.pollEvery = 0 }, 6 * second},
		"a fault is active":       {func(w *world) { w.fault(history.FaultFired, faults.Cut, relayToBroker, 0) }, 100 * time.Millisecond},
		"no fault is planned":     {func(w *world) { w.fold.Limits.HasFaults = false }, 3 * second},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		c.setUp(w)
		r := w.wait(Question{Purpose: ForNextStep})
		if wantAbout(t, name+": it went on", r.took, c.want); len(r.probeAt) > 0 {
			t.Errorf("%s: it probed: %v", name, r.probeAt)
		}
	}
}

func TestTheNextStepWaitsForASlowPollUntilTheSegmentsFaultHasFired(t *testing.T) {
	cut := func(w *world) { w.pass(tick); w.cut(relayToBroker); w.pass(tick) }
	for name, c := range map[string]struct {
		setUp func(*world)
		waits bool
	}{
		"another job polls now and then": {func(*world) {}, true},
		"the relay polls past the row":   {func(w *world) { w.pollEvery = 100 * time.Millisecond }, false},
		"the fault has fired":            {cut, false},
		"an earlier segment had a fault": {func(w *world) { cut(w); w.add(history.Event{Kind: history.KindSegment}) }, true},
	} {
		w := newWorld(t, unstated())
		w.pollEvery = 2 * second
		c.setUp(w)
		w.place("o1")
		w.pending(1)
		w.after(30*second, func() { w.deliver("o1"); w.pending(0) })
		if took := w.wait(Question{Purpose: ForNextStep}).took; took >= 30*second != c.waits {
			t.Errorf("%s: it went on after %v", name, took)
		}
	}
}

// Nothing is diagnosed before the relay has started, and has had as long as a run would give it.
func TestHowLongADryRunWaits(t *testing.T) {
	const fast = 100 * time.Millisecond
	nothingPending := func(w *world) { w.pending(0) }
	lateEvent := func(w *world) { w.after(30*second, func() { w.publish("o1") }) }
	for name, c := range map[string]struct {
		waits                          history.Waits
		then                           func(*world)
		connectsAfter, pollEvery, want time.Duration
	}{
		"a promised deadline":             {stated(), nil, tick, fast, 20 * second},
		"a slow start":                    {stated(), nil, 25 * second, fast, 45 * second},
		"a poll every ten seconds":        {stated(), nil, tick, 10 * second, 30 * second},
		"no promise, so a timer may end":  {unstated(), nil, tick, fast, 65 * second},
		"no promise, and no poll yet":     {unstated(), nil, tick, 0, 65 * second},
		"no promise, and nothing pending": {unstated(), nothingPending, tick, fast, 20 * second},
		"no effect of a late event":       {unstated(), lateEvent, tick, fast, 50 * second},
		"no start":                        {unstated(), nil, time.Hour, 0, 32 * second},
	} {
		c.waits.DryRun = true
		w := newEmptyWorld(t, c.waits)
		w.place("o1")
		w.start("relay.0")
		w.after(c.connectsAfter, func() {
			w.connect(relayToPostgres)
			w.pollEvery, w.lastPollAt = c.pollEvery, w.now
		})
		if c.then != nil {
			c.then(w)
		}
		r := w.wait(Question{Purpose: ForDryRun})
		if wantAbout(t, name+": it ended", r.took, c.want); len(r.probeAt) > 0 {
			t.Errorf("%s: it probed: %v", name, r.probeAt)
		}
	}
}

// timeUntil returns how long it takes until the condition holds.
func (w *world) timeUntil(holds func(since time.Duration) bool) time.Duration {
	since := w.now
	for !holds(since) && w.now < since+time.Hour {
		w.pass(tick)
	}
	return w.now - since
}

func TestShortWaits(t *testing.T) {
	idle := func(w *world, _ time.Duration) bool { return w.fold.Pace().AreRelaysIdle(w.now) }
	event := func(w *world, since time.Duration) bool { return w.fold.Pace().HasEventPassed("o1", since, w.now) }
	slot := func(w *world, since time.Duration) bool { return w.fold.Pace().HasSlotWaitEnded(since, w.now) }
	for name, c := range map[string]struct {
		setUp func(*world)
		holds func(*world, time.Duration) bool
		want  time.Duration
	}{
		"idle after a deadline":       {func(*world) {}, idle, 2 * second},
		"idle without polls":          {func(w *world) { w.pollEvery = 0 }, idle, 20 * second},
		"an event that is published":  {func(w *world) { w.after(second, func() { w.publish("o1") }) }, event, second},
		"an event that is held back":  {func(*world) {}, event, 2 * second},
		"an event of a quiet relay":   {func(w *world) { w.pollEvery = 0 }, event, 20 * second},
		"a slot":                      {func(*world) {}, slot, 20 * second},
		"a slot after a late restart": {func(w *world) { w.after(10*second, w.startRelay) }, slot, 30 * second},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		c.setUp(w)
		wantAbout(t, name+": it held", w.timeUntil(func(since time.Duration) bool { return c.holds(w, since) }), c.want)
	}
	w := newEmptyWorld(t, stated())
	wantAbout(t, "without a relay, the first order came", w.timeUntil(func(since time.Duration) bool { return w.fold.Pace().HasFirstPollPassed(since, w.now) }), 5*second)
}

// A small trial reads the ledgers after every order. A large one reads them so seldom that all readings together take
// time in proportion to its orders.
func TestALargeTrialGoesOnByTheTraffic(t *testing.T) {
	w, rowsRead := newWorld(t, stated()), 0
	for n := 1; n <= 5000; n++ {
		w.add(history.Event{Call: &history.Call{Order: strconv.Itoa(n)}})
		beforePublish := w.fold.Pace().NextStepByTraffic(w.now)
		w.pass(tick)
		w.exchange(history.Wire{Link: relayToBroker, Label: "publish"})
		switch step := w.fold.Pace().NextStepByTraffic(w.now); {
		case step == GiveUp:
			rowsRead += n
			w.reading(history.Ledger{Name: history.LedgerCommitted})
		case n <= 200 || step != Finish || beforePublish != Wait:
			t.Fatalf("order %d: the steps are %d before the publish and %d after it", n, beforePublish, step)
		}
	}
	if rowsRead > 15*5000 {
		t.Errorf("the readings have %d rows in all", rowsRead)
	}
}
