package outlook

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

const second = time.Second

// pileOfDuplicates puts the effect of another order behind 60 messages.
func pileOfDuplicates(handledPerSecond int64) func(*world) {
	return func(w *world) {
		w.place("o2")
		w.publish("o2")
		left := int64(60)
		w.every(second, func() {
			left -= handledPerSecond
			w.backlog(history.Backlog{Pending: max(1, left)})
		})
	}
}

// Each row has one reason to wait, and checks when the first probe comes. The deadline is 3 polls and 2 seconds.
func TestHowLongAMissingEventIsWaitedFor(t *testing.T) {
	for _, c := range []struct {
		name  string
		setUp func(*world)
		want  time.Duration
	}{
		{"ten deadlines", func(*world) {}, 20 * second},
		{"nothing is pending", func(w *world) { w.pending(0) }, 20 * second},
		{"a consumer works off a pile", pileOfDuplicates(1), 79 * second},
		{"a pile stays as it is", pileOfDuplicates(0), 20 * second},
		{"a stall starts the time again", func(w *world) { w.after(15*second, func() { w.stall(time.Minute) }) }, 95 * second},
		{"a fault starts the time again", func(w *world) { w.after(15*second, func() { w.cut("app.0/postgres") }) }, 35 * second},
		{"another event arrives", func(w *world) {
			w.place("o2")
			w.after(15*second, func() { w.deliver("o2") })
		}, 35 * second},
		{"a restarted relay connects late", func(w *world) {
			w.pollEvery = 0
			w.start("relay.0")
			w.after(25*second, func() { w.connect(relayToPostgres); w.pollEvery = 100 * time.Millisecond })
		}, 45 * second},
		{"a restarted relay reaches only the broker", func(w *world) {
			w.pollEvery = 0
			w.start("relay.0")
			w.connect(relayToBroker)
		}, 50 * second},
		{"a relay becomes ready late", func(w *world) {
			w.add(history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessStarted, HasReadyRule: true, StartTimeout: 5 * time.Minute}})
			w.connect(relayToPostgres)
			w.after(4*time.Minute, func() { w.process("relay.0", history.ProcessReady) })
		}, 260 * second},
		{"a relay reconnects late", func(w *world) {
			w.cut(relayToBroker)
			w.after(12*second, func() { w.connect(relayToBroker) })
		}, 32 * second},
		{"a relay never reconnects", func(w *world) { w.cut(relayToBroker) }, 50 * second},
		{"a relay never reconnects, and nothing is pending", func(w *world) { w.cut(relayToBroker); w.pending(0) }, 20 * second},
		{"an outage of 20 seconds", func(w *world) {
			w.fault(history.FaultFired, faults.Cut, relayToPostgres, 0)
			w.after(20*second, func() { w.fault(history.FaultHealed, faults.Cut, relayToPostgres, 0) })
		}, 80 * second},
		{"refusals for 20 seconds", func(w *world) {
			w.fault(history.FaultFired, faults.Refuse, relayToPostgres, 0)
			w.after(20*second, func() { w.fault(history.FaultHealed, faults.Refuse, relayToPostgres, 0) })
		}, 80 * second},
		{"one silent connection", func(w *world) { w.silence(relayToPostgres, 1) }, 70 * second},
		{"three silent connections", func(w *world) { w.silence(relayToPostgres, 3) }, 105 * second},
		{"ten silent connections", func(w *world) { w.silence(relayToPostgres, 10) }, 140 * second},
		{"a silent connection of a dead process", func(w *world) { w.silence(relayToPostgres, 1); w.startRelay() }, 20 * second},
		{"a poll every second", func(w *world) { w.pollEvery, w.lastPollAt = second, w.now }, 30 * second},
		{"a poll every five seconds", func(w *world) { w.pollEvery, w.lastPollAt = 5*second, w.now; w.pass(5 * second); w.place("o2") }, 65 * second},
		{"a poll every minute", func(w *world) { w.pollEvery, w.lastPollAt = time.Minute, w.now; w.pass(time.Minute); w.place("o2") }, 3 * time.Minute},
		{"a relay that has stopped polling", func(w *world) { w.pollEvery = 0 }, 20 * second},
		{"a reader of a slot that reports every ten seconds", func(w *world) {
			w.pollEvery = 0
			w.exchange(history.Wire{Link: relayToPostgres, Label: "start_replication"})
			w.every(10*second, func() {
				w.add(history.Event{Wire: &history.Wire{Link: relayToPostgres, What: history.WireOneWay, Label: "status idle"}})
			})
		}, 20 * second},
		{"a publish is in flight", func(w *world) {
			w.after(19*second, func() { w.request(history.Wire{Link: relayToBroker, Label: "publish"}) })
		}, 21 * second},
		{"a transaction is open at the broker", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerLog, Open: true})
			w.after(time.Minute, func() { w.reading(history.Ledger{Name: history.LedgerLog}) })
		}, 80 * second},
		{"a transaction is prepared", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerTransactions, Prepared: 1})
			w.after(15*second, func() { w.reading(history.Ledger{Name: history.LedgerTransactions}) })
		}, 35 * second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stated())
			w.place("o1")
			c.setUp(w)
			wantAbout(t, "the first probe came", w.waitForVerdict().probeAt[history.ProbeTime], c.want)
		})
	}
}

func TestHowLongAMissingEffectIsWaitedFor(t *testing.T) {
	held := history.Backlog{Consumer: "billing", Pending: 1}
	for _, c := range []struct {
		name  string
		setUp func(*world)
		want  time.Duration
	}{
		{"the broker holds nothing", func(*world) {}, 20 * second},
		{"the broker holds the message", func(w *world) { w.backlog(held) }, 80 * second},
		{"the broker has removed the consumer", func(w *world) { w.backlog() }, 80 * second},
		{"an acknowledgement timeout of a minute", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{held}, AckTimeout: time.Minute})
		}, 2 * time.Minute},
		{"a retry delay of a minute", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{held}, Delay: time.Minute})
		}, 140 * second},
		{"a restarted consumer connects late", func(w *world) {
			w.start("consumer.0")
			w.after(25*second, func() { w.connect(consumerToBroker) })
		}, 45 * second},
		{"a restarted consumer never connects", func(w *world) { w.start("consumer.0") }, 50 * second},
		{"a silent connection", func(w *world) { w.silence("consumer.0/postgres", 1) }, 70 * second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stated())
			w.place("o1")
			w.publish("o1")
			c.setUp(w)
			r := w.waitForVerdict()
			wantAbout(t, "the first probe came", r.probeAt[history.ProbeTime], c.want)
		})
	}
}

func TestARecheckWaitsAFifthAsLong(t *testing.T) {
	waits := stated()
	waits.Recheck = true
	for name, c := range map[string]struct {
		setUp func(*world)
		want  time.Duration
	}{
		"a row is pending":    {func(w *world) { w.pending(1) }, 4 * second},
		"nothing is pending":  {func(w *world) { w.pending(0) }, 400 * time.Millisecond},
		"a silent connection": {func(w *world) { w.silence(relayToPostgres, 1) }, 14 * second},
		"no reconnect":        {func(w *world) { w.cut(relayToBroker) }, 10 * second},
	} {
		w := newWorld(t, waits)
		w.place("o1")
		c.setUp(w)
		wantAbout(t, name+": the first probe came", w.waitForVerdict().probeAt[history.ProbeTime], c.want)
	}
}

// No deadline runs while a relay starts. A relay that never connects gives no verdict, unless a fault explains that.
func TestARelayThatStartsSlowlyOrNever(t *testing.T) {
	waits := stated()
	waits.Deadline.Time = 100 * time.Millisecond
	begin := func() *world {
		w := newEmptyWorld(t, waits)
		w.place("o1")
		w.start("relay.0")
		return w
	}
	slow := begin()
	slow.after(29*second, func() { slow.connect(relayToPostgres); slow.connect(relayToBroker); slow.deliver("o1") })
	if r := slow.waitForVerdict(); !r.IsComplete || len(r.probeAt) > 0 {
		t.Errorf("a slow start: complete is %t after the probes %v: %s", r.IsComplete, r.probeAt, r.Why)
	}
	r := begin().waitForVerdict()
	if wantAbout(t, "it gave up", r.took, 30*second+waits.Deadline.Time); r.Step != GiveUp || !strings.Contains(r.Why, "still starting (raise relay.ready-within), or it does not use the addresses") {
		t.Errorf("no start: step %d: %s", r.Step, r.Why)
	}
	cutOff := begin()
	cutOff.cut(relayToPostgres)
	cutOff.react[history.ProbeRestart] = func() { cutOff.deliver("o1") }
	cutOff.waitForVerdict().wantOutcome(t, history.Stalled, history.ProbeRestart)
}

func TestAWaitWithoutAResultEnds(t *testing.T) {
	for name, c := range map[string]struct {
		setUp func(*world)
		want  string
	}{
		"a machine that keeps stalling": {func(w *world) { w.every(second, func() { w.stall(3 * second) }) }, "the machine is too busy"},
		"a relay that is never ready": {func(w *world) {
			w.add(history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessStarted, HasReadyRule: true}})
		}, "the relay is not ready"},
		"a transaction that stays open at the broker": {func(w *world) { w.reading(history.Ledger{Name: history.LedgerLog, Open: true}) }, "an open transaction at the broker"},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		c.setUp(w)
		if r := w.waitForVerdict(); r.Step != GiveUp || r.Drain.Basis != history.BasisNone || !strings.Contains(r.Why, c.want) || len(r.Delays) > 0 {
			t.Errorf("%s: step %d with the delays %v: %s", name, r.Step, r.Delays, r.Why)
		}
	}
}

// An event may name its order by the id of a row that the harness reads only later.
func TestAnEventThatNamesARowID(t *testing.T) {
	for value, wantMissing := range map[string]int{"1": 0, "2": 1} {
		w := newWorld(t, stated())
		w.reading(history.Ledger{Name: history.LedgerLog, Log: []history.Message{{Position: 1, Order: value, EventID: "e-o1"}}})
		w.place("o1")
		if events, effects := w.fold.CountMissing(); events != wantMissing || effects != 1 {
			t.Errorf("an event of row %s: %d events and %d effects are missing, want %d and 1", value, events, effects, wantMissing)
		}
	}
}

func TestPartialReadingsAddUp(t *testing.T) {
	w := newWorld(t, stated())
	w.place("o1")
	w.place("o2")
	w.deliver("o1")
	w.publish("o2")
	second := []history.Effect{{EventID: "e-o2", Consumer: "billing", Count: 1}}
	w.reading(history.Ledger{Name: history.LedgerApplied, Applied: second, Partial: true})
	if _, effects := w.fold.CountMissing(); effects != 0 {
		t.Errorf("%d effects are missing after a partial reading", effects)
	}
	w.reading(history.Ledger{Name: history.LedgerApplied, Applied: second})
	if _, effects := w.fold.CountMissing(); effects != 1 {
		t.Errorf("%d effects are missing after a whole reading that lacks one", effects)
	}
}

// If the broker uses the manifest's names, a consumer that it does not know yet has still to receive everything.
func TestBacklogEmpty(t *testing.T) {
	judged := []string{"kitchen", "billing"}
	for name, c := range map[string]struct {
		backlog []history.Backlog
		want    bool
	}{
		"nobody":          {nil, false},
		"all":             {[]history.Backlog{{Consumer: "kitchen"}, {Consumer: "billing"}}, true},
		"one is missing":  {[]history.Backlog{{Consumer: "kitchen"}}, false},
		"one has to take": {[]history.Backlog{{Consumer: "kitchen"}, {Consumer: "billing", Pending: 1}}, false},
		"other names":     {[]history.Backlog{{Consumer: "shop"}}, true},
	} {
		if got := (&ledgers{consumers: judged, broker: history.Ledger{Broker: c.backlog}}).isBacklogEmpty(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAMissingEffectAwaitsEverySubscriptionOfTheFaultFreeRun(t *testing.T) {
	for subscriptions, want := range map[int]bool{1: true, 2: false} {
		l := ledgers{broker: history.Ledger{Broker: []history.Backlog{{Consumer: "kitchen"}, {Consumer: "old", Abandoned: true}}}, effects: debts{missing: map[Item]bool{}}}
		l.observeHeader(&history.Trial{Consumers: []string{"consumer"}, Baseline: &history.Baseline{Subscriptions: subscriptions}})
		if !l.isBacklogEmpty() {
			t.Errorf("with 1 of %d subscriptions, the trial waits although no effect is missing", subscriptions)
		}
		if l.effects.missing[Item{}] = true; l.isBacklogEmpty() != want {
			t.Errorf("with 1 of %d subscriptions, the backlog is empty: %v", subscriptions, !want)
		}
	}
}
