package outlook

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestTheClockSkipsOnlyWhileNothingRealIsAwaited(t *testing.T) {
	starting := history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessStarted, HasReadyRule: true, StartTimeout: time.Hour}}
	ready := history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessReady}}
	backlog := func(unacked int64) history.Event {
		return history.Event{Ledger: &history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: "a", Unacked: unacked}}}}
	}
	untimed := backlog(1)
	untimed.Ledger.Broker[0].Untimed = true
	outage := history.Event{Fault: &history.Fault{What: history.FaultFired, Do: "cut", On: "relay.0/broker"}}
	for name, c := range map[string]struct {
		events    []history.Event
		now, want time.Duration
	}{
		"just after a change":          {[]history.Event{starting, ready}, 50 * time.Millisecond, 0},
		"a moment later":               {[]history.Event{starting, ready}, time.Second, 250 * time.Millisecond},
		"much later":                   {[]history.Event{starting, ready, backlog(0)}, time.Minute, maxSkip},
		"after six minutes":            {[]history.Event{starting, ready}, 6 * time.Minute, 15 * time.Second},
		"six minutes into an outage":   {[]history.Event{starting, ready, outage}, 6 * time.Minute, 15 * time.Second},
		"an hour later":                {[]history.Event{starting, ready}, time.Hour, maxLateSkip},
		"only the consumer is awaited": {[]history.Event{starting, ready, untimed}, time.Minute, maxSkip},
		"a process starts":             {[]history.Event{starting}, time.Minute, 0},
		"the broker has to redeliver":  {[]history.Event{starting, ready, backlog(1)}, time.Minute, 0},
	} {
		f := New(nil)
		for i := range c.events {
			f.Observe(&c.events[i])
		}
		if got := f.Pace().NextSkip(c.now); got != c.want {
			t.Errorf("%s: the step is %v, want %v", name, got, c.want)
		}
	}
}

func TestARelayThatOwesAnEventGetsItsPollsAfterTheLongOutage(t *testing.T) {
	for _, isOwing := range []bool{true, false} {
		w := newWorld(t, stated())
		if w.place("o1"); !isOwing {
			w.deliver("o1")
		}
		w.fault(history.FaultFired, faults.Cut, "relay.0/broker", 0)
		w.now += faults.MaxOutageForRetries
		w.fault(history.FaultHealed, faults.Cut, "relay.0/broker", 0)
		polls := 0
		for end := w.now + outageBackoffFactor*faults.MaxOutageForRetries; w.now < end; polls++ {
			w.now += max(time.Second, w.fold.Pace().NextSkip(w.now))
			w.exchange(history.Wire{Link: "relay.0/postgres", Label: "select outbox"})
		}
		if polls >= pollsAfterOutage != isOwing || polls > 1100 {
			t.Errorf("the relay owes an event: %t; it gets %d polls", isOwing, polls)
		}
	}
}

// A long step would end the wait for a relay's next duplicate while the relay sleeps between two of them.
func TestADuplicateKeepsTheStepsShort(t *testing.T) {
	for isDuplicate, want := range map[bool]time.Duration{true: 250 * time.Millisecond, false: maxSkip} {
		w := newWorld(t, stated())
		w.place("o1")
		w.deliver("o1")
		if w.now += time.Minute; isDuplicate {
			w.publishWithoutMark("o1")
		}
		if got := w.fold.Pace().NextSkip(w.now + time.Second); got != want {
			t.Errorf("after a duplicate: %t; the step is %v, want %v", isDuplicate, got, want)
		}
	}
}

func TestABusyTargetSeesTimePassOnlyForItsBackoff(t *testing.T) {
	const now = 10 * time.Minute
	backoff := func(left time.Duration) Reason { return Reason{Until: now + left, Name: Backoff} }
	for name, c := range map[string]struct {
		reasons []Reason
		want    time.Duration
	}{
		"a long backoff":             {[]Reason{backoff(time.Hour)}, now / 4},
		"the target keeps some time": {[]Reason{backoff(time.Minute)}, 57 * time.Second},
		"the last seconds":           {[]Reason{backoff(2 * time.Second)}, 0},
		"the target is owed work":    {[]Reason{backoff(time.Hour), {Until: now + time.Second}}, 0},
		"no reason":                  {nil, 0},
	} {
		if got := New(nil).Pace().NextBusySkip(Outlook{Decided: history.Decision{At: now}, Reasons: c.reasons}, ClockRoom{LongestStep: time.Hour}); got.Step != c.want {
			t.Errorf("%s: the step is %v, want %v", name, got.Step, c.want)
		}
	}
}

// The wait would otherwise outlast its overall timeout, and the whole outage would be repeated as proof.
func TestOnlyADisturbanceStartsTheWaitForABackoffAgain(t *testing.T) {
	for want, interrupt := range map[time.Duration]func(*world){
		30 * time.Minute: func(w *world) { w.stall(2 * time.Second) },
		35 * time.Minute: func(w *world) { w.cut("relay.0/postgres") },
	} {
		w := newWorld(t, stated())
		w.place("o1")
		w.fault(history.FaultFired, faults.Cut, "relay.0/broker", 0)
		w.now += 10 * time.Minute
		w.fault(history.FaultHealed, faults.Cut, "relay.0/broker", 0)
		healedAt := w.now
		w.now += 5 * time.Minute
		interrupt(w)
		list := w.fold.Ask(Question{Purpose: ForVerdict, Now: w.now}).Reasons
		if !slices.ContainsFunc(list, func(r Reason) bool { return r.Name == Backoff && (r.Until-healedAt).Round(time.Minute) == want }) {
			t.Errorf("no backoff ends %v after the outage: %v", want, list)
		}
	}
}

func TestDuplicatesDuringAnOutageDoNotStopTheClock(t *testing.T) {
	w := newWorld(t, stated())
	w.place("o1")
	w.deliver("o1")
	w.fault(history.FaultFired, "cut", "relay.0/destinations.mail", 0)
	w.now += time.Minute
	w.publishWithoutMark("o1")
	if got := w.fold.Pace().NextSkip(w.now); got != maxSkip {
		t.Errorf("the step is %v, want %v", got, maxSkip)
	}
}

func TestOnlyARelayThatSpinsSeesItsTimersEndWhileItIsBusy(t *testing.T) {
	for _, c := range []struct {
		pollEvery             time.Duration
		isSilent, hasLongPoll bool
		want                  time.Duration
	}{
		{pollEvery: tick, want: maxLateSkip},
		{pollEvery: time.Second},
		{pollEvery: tick, isSilent: true},
		{pollEvery: tick, hasLongPoll: true},
	} {
		w := owingAnEvent(t, unstated(), 1)
		if w.pollEvery = c.pollEvery; c.isSilent {
			w.silence(relayToPostgres, 1)
		}
		w.pass(5 * time.Second)
		o := Outlook{Decided: history.Decision{At: w.now}, Reasons: []Reason{{Name: NextRound, Until: w.now + unseenTimerTime}}}
		if got := w.fold.Pace().NextBusySkip(o, ClockRoom{LongestStep: time.Hour, AreStepsSlow: c.hasLongPoll}); got.Step != c.want {
			t.Errorf("%+v: the step is %v", c, got.Step)
		}
	}
}
