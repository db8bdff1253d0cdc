package outlook

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Nothing is missing in these trials. Each row has one reason to wait for a duplicate.
func TestHowLongATrialWaitsWhenNothingIsMissing(t *testing.T) {
	unacked := history.Backlog{Consumer: "billing", Unacked: 1}
	claim := func(w *world, relay string, labels ...string) {
		for _, name := range labels {
			w.exchange(history.Wire{Link: relay + "/postgres", Label: name, Rows: 1})
		}
	}
	withStandby := func(labels ...string) func(*world) {
		return func(w *world) {
			w.start("relay.0") // the restarted relay shows which statement claims rows
			claim(w, "relay.0", "select ping", "update claims")
			w.exchange(history.Wire{Link: relayToBroker, Label: "publish"})
			w.mark()
			w.connect("relay.1/broker")
			claim(w, "relay.1", labels...)
		}
	}
	for _, c := range []struct {
		name  string
		setUp func(*world)
		want  time.Duration
	}{
		{"the relay polls", func(*world) {}, 0},
		{"the relay does not poll", func(w *world) { w.pollEvery = 0 }, 150 * time.Millisecond},
		{"a row stays pending", func(w *world) { w.pending(1) }, 2 * second},
		{"a row stays pending and the relay does not poll", func(w *world) { w.pending(1); w.pollEvery = 0 }, 5 * second},
		{"a request is never answered", func(w *world) { w.request(history.Wire{Link: relayToBroker, Label: "publish"}); w.pending(0) }, 2 * second},
		{"a restarted relay resumes late", func(w *world) {
			w.pollEvery = 0
			w.start("relay.0")
			w.after(20*second, func() { w.connect(relayToPostgres); w.pollEvery = tick })
		}, 20 * second},
		{"a relay never resumes", func(w *world) { w.pollEvery = 0; w.cut(relayToPostgres) }, 5 * second},
		{"a second relay has only connected to Postgres", func(w *world) { w.start("relay.1"); w.connect("relay.1/postgres") }, 5 * second},
		{"a second relay has polled and needs no broker", func(w *world) {
			w.start("relay.1")
			w.connect("relay.1/postgres")
			w.exchange(history.Wire{Link: "relay.1/postgres", Label: "select outbox idle"})
		}, 0},
		{"a fault comes between publish and mark", func(w *world) { w.publishWithoutMark("o1"); w.cut(relayToPostgres) }, 2 * second},
		{"the same, and nothing is pending", func(w *world) { w.publishWithoutMark("o1"); w.cut(relayToPostgres); w.pending(0) }, 0},
		{"a fault comes after the mark", func(w *world) { w.cut(relayToPostgres) }, 0},
		{"a fault hits another role between publish and mark", func(w *world) {
			w.exchange(history.Wire{Link: relayToBroker, Label: "publish"})
			w.cut("app.0/postgres")
		}, 0},
		{"a fault comes after a mark that was not committed", func(w *world) {
			w.publishWithoutMark("o1")
			w.exchange(history.Wire{Link: relayToPostgres, Label: "update outbox", Write: true})
			w.exchange(history.Wire{Link: relayToPostgres, Label: "rollback", Ended: history.EndedRollback})
			w.cut(relayToPostgres)
		}, 2 * second},
		{"a fault comes after a slot's position was confirmed", func(w *world) {
			w.publishWithoutMark("o1")
			w.add(history.Event{Wire: &history.Wire{Link: relayToPostgres, What: history.WireOneWay, Label: "status"}})
			w.cut(relayToPostgres)
		}, 0},
		{"a standby has claimed rows", withStandby("select ping", "update claims"), 2 * second},
		{"a standby only pings", withStandby("select ping", "select ping"), 0},
		{"a message is not acknowledged", func(w *world) { w.backlog(unacked) }, 3 * second},
		{"only a consumer can fetch a message back", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Unacked: 1, Untimed: true}}, Delay: 40 * second})
		}, 40 * second},
		{"a job waits for its retry", withDelayedJob("jobs"), 40 * second},
		{"the broker delays a retry", func(w *world) {
			w.cut("consumer.0/postgres")
			w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Pending: 1}}, Delay: 40 * second})
		}, 60 * second},
		{"a job waits in a queue that nobody reads", withDelayedJob("reports"), second},
		{"a message has been redelivered", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{unacked}, Redelivered: 1})
		}, 20 * second},
		{"a message is not acknowledged and the consumer connects late", func(w *world) {
			w.backlog(unacked)
			w.start("consumer.0")
			w.after(20*second, func() { w.connect(consumerToBroker) })
		}, 23 * second},
		{"a dead process's transaction is open", func(w *world) {
			w.reading(history.Ledger{Name: history.LedgerTransactions, Orphaned: 1})
			w.after(9*second, func() { w.reading(history.Ledger{Name: history.LedgerTransactions}) })
		}, 9 * second},
		{"a transaction stays prepared", func(w *world) { w.reading(history.Ledger{Name: history.LedgerTransactions, Prepared: 1}) }, 20 * second},
		{"a consumer has an inbox", func(w *world) {
			w.fold.consumers.applyDelay = 3 * second
			w.add(history.Event{Wire: &history.Wire{Link: consumerToBroker, What: history.WirePush, Label: "deliver", EventID: "e1"}})
		}, 6 * second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stated())
			w.place("o1")
			w.deliver("o1")
			c.setUp(w)
			r := w.waitForVerdict()
			if wantAbout(t, "the wait ended", r.took, c.want); !r.IsComplete || r.Drain.Basis != history.BasisComplete || r.Drain.Restless != "" {
				t.Errorf("the wait ended with %+v", r.Drain)
			}
		})
	}
}

func TestAnUnfiredFaultGetsOneDeadline(t *testing.T) {
	wantAbout(t, "the wait ended", newWorld(t, stated()).wait(Question{HasUnfiredFault: true}).took, second)
}

// A poll that is in flight when the trial asks again does not take back the end of the wait. Work does.
func TestASecondAnswerIgnoresOnlyPolls(t *testing.T) {
	for works, want := range map[bool]Step{false: Finish, true: Wait} {
		w := newWorld(t, stated())
		idleAt := w.now
		if w.pass(tick); works {
			w.mark()
		}
		w.request(history.Wire{Link: relayToPostgres, Label: "select outbox"})
		if got := w.fold.Ask(Question{Now: w.now, IdleAt: idleAt}).Step; got != want {
			t.Errorf("the relay has worked: %t; the step is %d, want %d", works, got, want)
		}
	}
}

func TestDuplicatesAreEndlessAfterTenDeadlines(t *testing.T) {
	for lasts, want := range map[time.Duration]string{time.Hour: "e-o1", 18 * second: ""} {
		w := newWorld(t, stated())
		w.place("o1")
		w.deliver("o1")
		w.pending(1)
		end := w.now + lasts
		w.every(second, func() {
			if w.now < end {
				w.publishWithoutMark("o1")
			}
		})
		r := w.waitForVerdict()
		if wantAbout(t, "the wait ended", r.took, 20*second); r.Drain.Restless != want {
			t.Errorf("duplicates for %v: the endless event is %q, want %q", lasts, r.Drain.Restless, want)
		}
	}
}

func TestRelaysThatNeverRestGiveNoResult(t *testing.T) {
	w := newWorld(t, stated())
	w.reading(history.Ledger{Name: history.LedgerTransactions, Orphaned: 1})
	if r := w.waitForVerdict(); r.Step != GiveUp || r.IsComplete || !strings.Contains(r.Why, "did not become idle") {
		t.Errorf("step %d: %s", r.Step, r.Why)
	}
}

func TestARedeliveryIsForcedOnceAfterEachFault(t *testing.T) {
	full := stated()
	full.FullAckTimeout = true
	for _, c := range []struct {
		name        string
		waits       history.Waits
		ackTimeout  time.Duration
		unacked     int64
		isActive    bool
		duringFault bool
		want        int
	}{
		{"after a fault", stated(), 30 * second, 1, false, false, 2},
		{"while a fault is active", stated(), 30 * second, 1, true, false, 0},
		{"while a fault waits for it", stated(), 30 * second, 1, true, true, 2},
		{"with nothing delivered", stated(), 30 * second, 0, false, false, 0},
		{"with a short timeout", stated(), second, 1, false, false, 0},
		{"in a trial that waits for the timeout", full, 30 * second, 1, false, false, 0},
	} {
		w, forced := newWorld(t, c.waits), 0
		w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Unacked: c.unacked}}, AckTimeout: c.ackTimeout})
		for range 2 {
			if w.fault(history.FaultFired, faults.Kill, "consumer.0", 0); !c.isActive {
				w.fault(history.FaultHealed, faults.Kill, "consumer.0", 0)
			}
			for begin := w.now; w.now < begin+5*second; w.pass(tick) {
				if w.fold.ShouldForceRedelivery(w.now, c.duringFault) {
					forced++
					wantAbout(t, c.name+": it was forced", w.now-begin, 500*time.Millisecond)
					w.add(history.Event{Kind: history.KindRedelivery})
				}
			}
		}
		if forced != c.want {
			t.Errorf("%s: forced %d times, want %d", c.name, forced, c.want)
		}
	}
}

func TestARelayHasResumedWhenItPollsOrWorks(t *testing.T) {
	poll := func(w *world) { w.exchange(history.Wire{Link: relayToPostgres, Label: "select outbox idle"}) }
	cut := func(w *world) { w.cut(relayToBroker) }
	for name, c := range map[string]struct {
		steps []func(*world)
		want  bool
	}{
		"never disturbed":              {nil, true},
		"restarted and connected":      {[]func(*world){(*world).startRelay}, false},
		"restarted, and polls":         {[]func(*world){(*world).startRelay, poll}, true},
		"cut off, and works":           {[]func(*world){cut, (*world).mark}, true},
		"polled before it was cut off": {[]func(*world){poll, cut}, false},
		"another role was cut off":     {[]func(*world){func(w *world) { w.cut(consumerToBroker) }}, true},
	} {
		w := newWorld(t, stated())
		w.pollEvery = 0
		for _, step := range c.steps {
			w.pass(tick)
			step(w)
		}
		if got := w.fold.Pace().HasResumed(faults.Relay.Instance(0)); got != c.want {
			t.Errorf("%s: resumed is %t", name, got)
		}
	}
}

func TestACrashLoopIsEndlessAfterManyExitsAndMuchTime(t *testing.T) {
	f := newWorld(t, stated()).fold
	for _, c := range []struct {
		role  faults.Role
		exits int
		lasts time.Duration
		want  bool
	}{
		{faults.Relay, 21, 20 * second, true}, {faults.Relay, 20, time.Hour, false}, {faults.Relay, 99, 19 * second, false},
		{faults.Consumer, 21, 80 * second, true}, {faults.Consumer, 99, 79 * second, false},
	} {
		if got := f.IsEndless(history.CrashLoop{ExitCount: c.exits, Duration: c.lasts}, c.role); got != c.want {
			t.Errorf("%d exits of the %s in %v: endless is %t", c.exits, c.role, c.lasts, got)
		}
	}
}

// A reader of the binary log answers no heartbeat, so it would never be seen at rest.
func TestAHeartbeatIsNoWorkOfTheRelay(t *testing.T) {
	for name, isWork := range map[string]bool{"keepalive idle": false, "xlogdata": true} {
		w := newWorld(t, stated())
		w.now += time.Minute
		w.add(history.Event{Wire: &history.Wire{What: history.WirePush, Link: "relay.0/postgres", Label: name}})
		if got := w.fold.relays.lastExchangeAt == w.now; got != isWork {
			t.Errorf("%s counts as work: %t", name, got)
		}
	}
}

func TestARequeueIsEndlessUnlessTheConsumerGivesUp(t *testing.T) {
	for limit, want := range map[int]string{1000: "e-o1", 20: ""} {
		w := newWorld(t, stated())
		w.place("o1")
		w.deliver("o1")
		redeliver := func() {
			if limit--; limit >= 0 {
				w.add(history.Event{Wire: &history.Wire{Link: "consumer.0/broker", What: history.WirePush, Label: "deliver", EventID: "e-o1"}})
			}
		}
		for range history.MinFailedAttempts + 1 {
			redeliver()
		}
		if w.every(second, redeliver); w.waitForVerdict().Drain.Requeued != want {
			t.Errorf("the requeued event is not %q", want)
		}
	}
}

func withDelayedJob(queue string) func(*world) {
	return func(w *world) {
		w.add(history.Event{Wire: &history.Wire{Link: consumerToBroker, What: history.WirePush, Label: "deliver", Consumer: "jobs"}})
		w.cut("consumer.0/postgres")
		w.reading(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: queue, Pending: 1, Untimed: true}}, Delay: 40 * second})
	}
}

func TestOnlyADeliveredEventRenewsTheWaitForAnInbox(t *testing.T) {
	for eventID, isRenewed := range map[string]bool{"": false, "e1": true} {
		w := owingAnEvent(t, stated(), -1)
		w.deliver("o1")
		w.fold.consumers.applyDelay = 5 * second
		w.after(5*second, func() {
			w.add(history.Event{Wire: &history.Wire{Link: consumerToBroker, What: history.WirePush, Label: "deliver", EventID: eventID}})
		})
		begin := w.now
		if w.waitForVerdict(); (w.now-begin > 14*second) != isRenewed {
			t.Errorf("after the delivery of %q, the wait took %v", eventID, w.now-begin)
		}
	}
}
