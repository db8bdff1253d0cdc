package outlook

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

const extraEvent, extraEffect = "extra-relay", "extra-consumer"

// owingAnEvent returns a trial in which the event of o1 is missing. A negative count means that there is no pending
// query.
func owingAnEvent(t *testing.T, waits history.Waits, pending int64) *world {
	t.Helper()
	w := newWorld(t, waits)
	if w.place("o1"); pending >= 0 {
		w.pending(pending)
	}
	return w
}

func TestWhatBecameOfAnEvent(t *testing.T) {
	type deliveries map[history.ProbeKind][]string
	const order, restart = history.ProbeOrder, history.ProbeRestart
	for _, c := range []struct {
		name      string
		pending   int64
		isSilent  bool
		brings    deliveries
		want      history.Delivery
		broughtBy history.ProbeKind
		restarts  bool
	}{
		{"a newer event passes it", 1, false, deliveries{order: {extraEvent}, restart: {"o1"}}, history.Lost, "", false},
		{"a newer event passes it after a restart", 1, false, deliveries{restart: {extraEvent}}, history.Lost, "", true},
		{"nothing is pending and nothing goes out", 0, false, nil, history.Lost, "", true},
		{"it is pending and nothing goes out", 1, false, nil, history.Stuck, "", true},
		{"there is no pending query and nothing goes out", -1, false, nil, history.Stuck, "", true},
		{"the next order brings it", 1, false, deliveries{order: {"o1", extraEvent}}, history.Stalled, order, false},
		{"a restart brings it", 1, false, deliveries{restart: {"o1", extraEvent}}, history.Stalled, restart, true},
		{"a restart brings it, and loses the newer one", 1, false, deliveries{restart: {"o1"}}, history.Stalled, restart, true},
		{"one worker waits on a silent connection", 1, true, deliveries{order: {extraEvent}, restart: {"o1"}}, history.Stalled, restart, true},
		{"a silent connection has lost it", 1, true, deliveries{order: {extraEvent}}, history.Lost, "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := owingAnEvent(t, stated(), c.pending)
			if c.isSilent {
				w.silence(relayToPostgres, 1)
			}
			for kind, orders := range c.brings {
				w.react[kind] = func() { w.deliver(orders...) }
			}
			r := w.waitForVerdict()
			d := r.wantOutcome(t, c.want, c.broughtBy)
			if _, restarted := r.probeAt[restart]; d.Order != "o1" || d.WasSilent != c.isSilent || restarted != c.restarts || r.IsComplete {
				t.Errorf("the delay is %+v after the probes %v, and complete is %t", d, r.probeAt, r.IsComplete)
			}
		})
	}
}

func TestWhatBecameOfAnEffect(t *testing.T) {
	held := []history.Backlog{{Consumer: "billing", Pending: 1}}
	empty := []history.Backlog{{Consumer: "billing"}}
	for _, c := range []struct {
		name                     string
		backlog                  []history.Backlog
		afterOrder, afterRestart []string
		want                     history.Delivery
		broughtBy                history.ProbeKind
	}{
		{"a newer one is applied", empty, []string{extraEffect}, nil, history.Lost, ""},
		{"the broker holds nothing and nothing is applied", empty, nil, nil, history.Lost, ""},
		{"the broker holds it and nothing is applied", held, nil, nil, history.Stuck, ""},
		{"the next event brings it", empty, []string{"o1", extraEffect}, nil, history.Stalled, history.ProbeOrder},
		{"the broker has removed the consumer", nil, nil, []string{"o1", extraEffect}, history.Stalled, history.ProbeRestart},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := owingAnEvent(t, stated(), -1)
			w.publish("o1")
			w.backlog(c.backlog...)
			apply := func(orders []string) {
				for _, order := range orders {
					w.apply(order)
				}
			}
			w.react[history.ProbeOrder] = func() { w.publish(extraEffect); apply(c.afterOrder) }
			w.react[history.ProbeRestart] = func() { apply(c.afterRestart) }
			if d := w.waitForVerdict().wantOutcome(t, c.want, c.broughtBy); d.Item != (Item{EventID: "e-o1", Consumer: "billing"}) {
				t.Errorf("the delay is about %+v", d.Item)
			}
		})
	}
}

// leaseEndsAfter makes the event of o1 go out when the time has been moved so far.
func (w *world) leaseEndsAfter(lease time.Duration) {
	w.react[history.ProbeTime] = func() {
		if w.moved >= lease && len(w.log) == 0 {
			w.deliver("o1")
			w.pending(0)
		}
	}
}

func TestAnEventThatWaitsForTheTimeInItsRowIsLate(t *testing.T) {
	for name, c := range map[string]struct {
		lease, due, wantMoved, wantDue time.Duration
	}{
		"a retry that is due in ten seconds": {10 * second, 10 * second, time.Minute, 30 * second},
		"a retry that is due in nine hours":  {9 * time.Hour, 9 * time.Hour, 585 * time.Minute, 9*time.Hour + 130*second},
		"a lease of five minutes":            {5 * time.Minute, 0, 8 * time.Minute, 0},
		"a lease of half an hour":            {30 * time.Minute, 0, 32 * time.Minute, 0},
	} {
		w := owingAnEvent(t, unstated(), 1)
		if w.leaseEndsAfter(c.lease); c.due > 0 {
			w.timeProbe.Due, w.timeProbe.Future = c.due, []string{"outbox.due_at"}
		}
		r := w.waitForVerdict()
		late := r.wantOutcome(t, history.Late, history.ProbeTime).Lateness
		if wantAbout(t, name+": it was due", late.Due.Truncate(second), c.wantDue); !r.IsComplete || late.Moved != c.wantMoved || !slices.Equal(late.DueColumns, w.timeProbe.Future) {
			t.Errorf("%s: complete is %t, with the lateness %+v", name, r.IsComplete, late)
		}
	}
}

func TestALateEffectIsNotBlamedOnATimeInTheOutbox(t *testing.T) {
	for column, isNamed := range map[string]bool{"inbox.due_at": true, "outbox.due_at": false} {
		w := owingAnEvent(t, unstated(), -1)
		w.events[0].Trial.Outbox = []string{"outbox"}
		w.publish("o1")
		w.timeProbe.Due, w.timeProbe.Future = 10*second, []string{column}
		w.backlog(history.Backlog{Consumer: "billing", Pending: 1})
		w.react[history.ProbeTime] = func() { w.apply("o1"); w.backlog(history.Backlog{Consumer: "billing"}) }
		if late := w.waitForVerdict().wantOutcome(t, history.Late, history.ProbeTime).Lateness; slices.Contains(late.DueColumns, column) != isNamed {
			t.Errorf("%s: the lateness is %+v", column, late)
		}
	}
}

// A cleanup that runs once a minute gets its turn before a lease of hours ends.
func TestACleanupRunsBeforeALongLeaseEnds(t *testing.T) {
	for retention, want := range map[time.Duration]history.Delivery{time.Hour: history.Lost, 7 * 24 * time.Hour: history.Late} {
		w, isDeleted := owingAnEvent(t, unstated(), 1), false
		w.every(time.Minute, func() { isDeleted = isDeleted || w.moved >= retention })
		w.react[history.ProbeOrder] = func() { w.deliver(extraEvent) }
		w.react[history.ProbeTime] = func() {
			if w.moved >= 4*time.Hour && !isDeleted && len(w.log) == 0 {
				w.deliver("o1")
			}
		}
		if r := w.waitForVerdict(); len(r.Delays) != 1 || r.Delays[0].Outcome != want {
			t.Errorf("a retention of %v gives the delays %+v, want %s", retention, r.Delays, want)
		}
	}
}

// The rows of a relay that has stopped must not expire before the restart.
func TestTheTimeHardlyMovesForARelayThatDoesNotLook(t *testing.T) {
	for pollEvery, want := range map[time.Duration]time.Duration{0: time.Minute, second: 25 * time.Hour} {
		w, moved := owingAnEvent(t, stated(), 1), time.Duration(0)
		w.pollEvery, w.react[history.ProbeOrder] = pollEvery, func() { moved = w.moved }
		if w.waitForVerdict(); moved != want {
			t.Errorf("with a poll every %v the time has moved by %v, want %v", pollEvery, moved, want)
		}
	}
}

// A consumer stores the event, and retries the stored events once a minute.
func TestAConsumersTimerIsWaitedFor(t *testing.T) {
	for hasTimer, want := range map[bool]history.Delivery{true: history.Late, false: history.Lost} {
		w := owingAnEvent(t, unstated(), -1)
		w.publish("o1")
		w.timeProbe.Columns = []string{"inbox.added"}
		retry := func() { w.exchange(history.Wire{Link: "consumer.0/postgres", Label: "select inbox idle"}) }
		w.after(second, retry)
		if hasTimer {
			w.after(61*second, func() { retry(); w.apply("o1") })
		}
		if r := w.waitForVerdict(); len(r.Delays) != 1 || r.Delays[0].Outcome != want || r.probeAt[history.ProbeOrder] > 140*second {
			t.Errorf("it has a timer: %t; the delays are %+v after the probes %v", hasTimer, r.Delays, r.probeAt)
		}
	}
}

func TestTheFaultFreeTrialWaitsForAnUnnamedSubscription(t *testing.T) {
	for subscribes, want := range map[bool]history.Delivery{true: history.Late, false: history.Lost} {
		w := owingAnEvent(t, unstated(), -1)
		w.fold.Limits.HasFaults = false
		w.publish("o1")
		w.backlog(history.Backlog{Consumer: "group-1"})
		if subscribes {
			w.after(time.Minute, func() { w.apply("o1") })
		}
		if r := w.waitForVerdict(); len(r.Delays) != 1 || r.Delays[0].Outcome != want {
			t.Errorf("it subscribes: %t; the delays are %+v: %s", subscribes, r.Delays, r.Why)
		}
	}
}

// Without a pending query, a replication slot shows whether the event is still pending.
func TestAnEventBehindASlotsPositionIsLost(t *testing.T) {
	for isSentAgain, want := range map[bool]history.Delivery{false: history.Lost, true: history.Stuck} {
		w := owingAnEvent(t, stated(), -1)
		w.pollEvery = 0
		w.react[history.ProbeRestart] = func() {
			if w.exchange(history.Wire{Link: relayToPostgres, Label: "start_replication"}); isSentAgain {
				w.add(history.Event{Wire: &history.Wire{Link: relayToPostgres, What: history.WirePush, Label: "xlogdata", Orders: []string{"o1"}}})
			}
		}
		w.waitForVerdict().wantOutcome(t, want, "")
	}
}

// The restarted relay also publishes an older event again. That duplicate announces no further one.
func TestADuplicateAfterTheRestartDoesNotProlongTheWait(t *testing.T) {
	w := newWorld(t, unstated())
	w.place("o0")
	w.deliver("o0")
	w.place("o1")
	w.pending(2)
	w.react[history.ProbeRestart] = func() { w.publish("o0"); w.deliver("o1"); w.pending(0) }
	r := w.waitForVerdict()
	r.wantOutcome(t, history.Stalled, history.ProbeRestart)
	wantAbout(t, "after the restart, the wait ended", r.took-r.probeAt[history.ProbeRestart], 0)
}

func TestATrialThatMovesTheTimeEarlyCanOnlyPass(t *testing.T) {
	early := unstated()
	early.MoveTimeEarly = true
	leased := owingAnEvent(t, early, 1)
	leased.leaseEndsAfter(time.Minute)
	r := leased.waitForVerdict()
	r.wantOutcome(t, history.Late, history.ProbeTime)
	wantAbout(t, "the time was moved", r.probeAt[history.ProbeTime], 2*second)

	if r = owingAnEvent(t, early, 1).waitForVerdict(); r.Step != GiveUp || len(r.Delays) > 0 || len(r.probeAt) != 1 {
		t.Errorf("without a lease: step %d with the delays %v after the probes %v", r.Step, r.Delays, r.probeAt)
	}
	early.Stated = true
	wantAbout(t, "with a stated drain, the time was moved", owingAnEvent(t, early, 1).waitForVerdict().probeAt[history.ProbeTime], 20*second)
}

// An extra order would be taken for the cause if a timer ended just then.
func TestHowLongTheExtraOrderIsPutOff(t *testing.T) {
	due := func(w *world, in time.Duration) { w.timeProbe.Due, w.timeProbe.Future = in, []string{"outbox.due_at"} }
	reap := func(w *world) { w.exchange(history.Wire{Link: relayToPostgres, Label: "update outbox idle"}) }
	for _, c := range []struct {
		name    string
		waits   history.Waits
		pending int64
		setUp   func(*world)
		want    time.Duration
	}{
		{"all steps of time", stated(), 1, func(*world) {}, 28200 * time.Millisecond},
		{"no timestamps", stated(), 1, func(w *world) { w.timeProbe.Columns = nil }, 20 * second},
		{"a row is pending and no drain is stated", unstated(), 1, func(*world) {}, 133 * second},
		{"nothing is pending and no drain is stated", unstated(), 0, func(*world) {}, 28200 * time.Millisecond},
		{"no polls and no drain is stated", unstated(), -1, func(w *world) { w.pollEvery = 0 }, 130 * second},
		{"a statement runs every 15 seconds", stated(), 1, func(w *world) {
			reap(w)
			w.every(15*second, func() { reap(w) })
		}, 47 * second},
		{"a write has run once and no drain is stated", unstated(), 0, reap, 133 * second},
		{"a write has run once and a drain is stated", stated(), 0, reap, 28200 * time.Millisecond},
		{"a row is due and the relay polls", stated(), 1, func(w *world) { due(w, time.Minute) }, 28200 * time.Millisecond},
		{"a row is due and the relay sleeps", stated(), 1, func(w *world) { due(w, time.Minute); w.pollEvery = 0 }, 86 * second},
		{"a row is due and cannot be changed", stated(), 1, func(w *world) {
			due(w, 4*time.Minute)
			w.timeProbe.Columns, w.timeProbe.Refused = nil, "a slot would see the change"
		}, 266 * second},
		{"a row is due next week and cannot be changed", stated(), 1, func(w *world) {
			due(w, 7*24*time.Hour)
			w.timeProbe.Columns, w.timeProbe.Refused = nil, "a slot would see the change"
		}, 20 * second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := owingAnEvent(t, c.waits, c.pending)
			c.setUp(w)
			wantAbout(t, "the extra order came", w.waitForVerdict().probeAt[history.ProbeOrder], c.want)
		})
	}
}

// A relay that sleeps until a row is due wakes up for the extra order, and then finds that the time has passed.
func TestAnOrderThatOnlyWakesASleepingRelay(t *testing.T) {
	for due, want := range map[time.Duration]history.Delivery{time.Hour: history.Late, time.Minute: history.Stalled} {
		w := owingAnEvent(t, unstated(), 1)
		w.pollEvery, w.timeProbe.Due, w.timeProbe.Future = 0, due, []string{"outbox.due_at"}
		w.react[history.ProbeOrder] = func() { w.deliver("o1", extraEvent); w.pending(0) }
		if r := w.waitForVerdict(); len(r.Delays) != 1 || r.Delays[0].Outcome != want {
			t.Errorf("a row that is due in %v has the delays %+v, want %s", due, r.Delays, want)
		}
	}
}

func TestAnEventThatARestartBringsMustStillBeApplied(t *testing.T) {
	w := owingAnEvent(t, stated(), 1)
	w.react[history.ProbeRestart] = func() { w.publish("o1") }
	var got []history.Delivery
	for _, d := range w.waitForVerdict().Delays {
		got = append(got, d.Outcome)
	}
	if want := []history.Delivery{history.Stalled, history.Lost}; !slices.Equal(got, want) {
		t.Errorf("the outcomes are %v, want %v", got, want)
	}
}

func TestTheExtraOrderHasTheCustomerOfTheMissingOne(t *testing.T) {
	w := owingAnEvent(t, stated(), 0)
	w.timeProbe.Columns = nil
	for ; ; w.pass(tick) {
		switch o := w.fold.Ask(Question{Now: w.now}); {
		case o.Probe.Kind == history.ProbeOrder && o.Customer != "customer of o1":
			t.Fatalf("the customer is %q", o.Customer)
		case o.Probe.Kind == history.ProbeOrder:
			return
		case o.Step == Probe:
			w.probe(o.Probe)
		}
	}
}

func TestAForcedRedeliveryProvesNoMissingEffect(t *testing.T) {
	w := owingAnEvent(t, unstated(), -1)
	w.publish("o1")
	w.backlog(history.Backlog{Consumer: "billing", Unacked: 1})
	w.add(history.Event{Kind: history.KindRedelivery})
	r := w.waitForVerdict()
	if _, placed := r.probeAt[history.ProbeOrder]; r.Step != GiveUp || placed || r.Drain.Hastened != 30*second || len(r.Delays) > 0 {
		t.Errorf("step %d after the probes %v, with the record %+v", r.Step, r.probeAt, r.Drain)
	}
}

// The checker does not trust the trial: it notices a probe that came too early, and a wait that ended too early.
func TestTheCheckerNoticesAWaitThatWasCutShort(t *testing.T) {
	w := owingAnEvent(t, stated(), 1)
	w.waitForVerdict().wantOutcome(t, history.Stuck, "")
	for i, e := range w.events {
		changed := slices.Clone(w.events)
		switch {
		case e.Probe != nil:
			changed[i].Probe = new(*e.Probe)
			changed[i].Probe.Decided.At -= second
			if why := Conclude(changed).WhyTooEarly; !strings.Contains(why, "too early") {
				t.Errorf("a %s probe that comes a second earlier is accepted: %q", e.Probe.Kind, why)
			}
		case e.Drain != nil:
			changed[i].Drain = &history.Drain{Decided: &history.Decision{Seq: e.Drain.Decided.Seq, At: e.Drain.Decided.At - second}}
			if c := Conclude(changed); len(c.Delays) > 0 {
				t.Errorf("a wait that ends a second earlier gives the delays %+v", c.Delays)
			}
		}
	}
}

// A trial repeats the probes that a busy target kept off the clock. Older rows in their place could cause a loss.
func TestOnlyTheClockMayPutOffTheExtraOrder(t *testing.T) {
	w := owingAnEvent(t, stated(), 1)
	w.waitForVerdict().wantOutcome(t, history.Stuck, "")
	i := slices.IndexFunc(w.events, func(e history.Event) bool { return e.Probe != nil && e.Probe.Kind == history.ProbeOrder })
	for _, isOnClock := range []bool{true, false} {
		changed := slices.Clone(w.events[:i+1])
		changed[i].Probe = &history.Probe{Kind: history.ProbeTime, Role: faults.Relay, Decided: w.events[i].Probe.Decided, Moved: time.Minute, OnClock: isOnClock}
		if why := Conclude(changed).WhyTooEarly; (why == "") != isOnClock {
			t.Errorf("a time probe with OnClock %t in place of the order gets %q", isOnClock, why)
		}
	}
}

// A deadline is polls or seconds, whichever takes longer. A relay that pauses only after a fault has no such excuse.
func TestALateEventMayOnlyHaveAwaitedARarePoll(t *testing.T) {
	for _, c := range []struct {
		pollEvery                   time.Duration
		hasFault, pollsRarely, want bool
	}{{0, false, false, true}, {second, false, false, false}, {0, true, false, false}, {0, true, true, true}} {
		w := owingAnEvent(t, stated(), 1)
		w.pollEvery, w.timeProbe, w.events[0].Trial.Baseline = c.pollEvery, history.Probe{OnClock: true}, &history.Baseline{PollsRarely: c.pollsRarely}
		if w.leaseEndsAfter(5 * time.Minute); c.hasFault {
			w.cut(relayToBroker)
			w.events[len(w.events)-2].Fault.Text = "a cut"
		}
		if got := w.waitForVerdict().wantOutcome(t, history.Late, history.ProbeTime).Lateness.AwaitedPoll; got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestTheOutboxHopWaitsForTheProcessThatRelays(t *testing.T) {
	for _, relaying := range []faults.Role{faults.App, faults.Consumer} {
		w := &world{t: t, now: tick, fold: New(nil)}
		hops := []history.LearnedHop{{Kind: history.RelayHop, Role: relaying}, {Kind: history.ConsumerHop, Role: faults.Consumer}}
		w.add(history.Event{Trial: &history.Trial{Roles: []string{"consumer"}, Waits: new(stated()), Baseline: &history.Baseline{Hops: hops}}})
		w.start("app.0")
		w.start("consumer.0")
		w.silence("consumer.0/postgres", 1)
		if got := w.fold.ProcessRoleOf(faults.App); got != relaying || w.fold.HasSilentConn(faults.App) != (relaying == faults.Consumer) {
			t.Errorf("the %s relays: a probe would restart the %s, and the hop's silence is %t", relaying, got, w.fold.HasSilentConn(faults.App))
		}
	}
}
