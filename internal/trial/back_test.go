package trial

import (
	"context"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestARelayIsBackWhenItHasTurnedToItsWork(t *testing.T) {
	relay := faults.Instance{Role: "relay"}
	wired := func(on faults.Instance, server faults.Server, label string, e frame.Event) func(*recorder) {
		return func(r *recorder) {
			r.observe(wire.Observation{Link: faults.Link{Instance: on, Server: server}, What: properties.WireReply, Label: label, Event: e})
		}
	}
	process := func(what string) func(*recorder) {
		return func(r *recorder) {
			r.add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: "relay.0", What: what}})
		}
	}
	fault := func(what, on string) func(*recorder) {
		return func(r *recorder) {
			r.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: what, On: on}})
		}
	}
	poll := wired(relay, faults.Postgres, "select outbox", frame.Event{Idle: true})
	work := wired(relay, faults.Broker, "publish", frame.Event{Write: true})
	connect := wired(relay, faults.Postgres, "connect", frame.Event{})
	for _, c := range []struct {
		name string
		what []func(*recorder)
		want bool
	}{
		{"never disturbed", []func(*recorder){process("started")}, true},
		{"killed, not started yet", []func(*recorder){process("started"), poll, fault("fired", "relay.0"), process("killed")}, false},
		{"started again", []func(*recorder){process("started"), poll, fault("fired", "relay.0"), process("started")}, false},
		{"connected again", []func(*recorder){process("started"), poll, fault("fired", "relay.0"), process("started"), connect}, false},
		{"polls again", []func(*recorder){process("started"), poll, fault("fired", "relay.0"), process("started"), connect, poll}, true},
		{"works again", []func(*recorder){process("started"), poll, fault("fired", "relay.0/broker"), fault("healed", "relay.0/broker"), work}, true},
		{"polled while it was cut off", []func(*recorder){process("started"), fault("fired", "relay.0/broker"), poll, fault("healed", "relay.0/broker")}, false},
		{"exited and was started again", []func(*recorder){process("started"), poll, process("exited"), process("started")}, false},
		{"another was struck", []func(*recorder){process("started"), poll, fault("fired", "app.0"), fault("healed", "consumer.0/broker")}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			clock := &clock{at: time.Unix(0, 0), step: time.Millisecond}
			r := newRecorder(nil, false, clock.read)
			for _, do := range c.what {
				do(r)
			}
			if got := r.back(relay); got != c.want {
				t.Errorf("back: %t, want %t", got, c.want)
			}
		})
	}
}

// A second replica that connects to the broker only for an event would hold every wait up for five seconds.
func TestARelayHasBegunWithoutTheBrokerWhenItFindsNothing(t *testing.T) {
	used, connecting, unused := wire.LinkState{Completed: map[string]int{"connect": 1}}, wire.LinkState{Readable: 1}, wire.LinkState{}
	for _, c := range []struct {
		name             string
		postgres, broker wire.LinkState
		polled, want     bool
	}{
		{"both links", used, used, false, true},
		{"it found nothing", used, unused, true, true},
		{"it has not looked, or has found something", used, unused, false, false},
		{"it is connecting to the broker", used, connecting, true, false},
		{"it is connecting to Postgres", connecting, used, false, false},
	} {
		if got := begun(c.postgres, c.broker, c.polled); got != c.want {
			t.Errorf("%s: %t, want %t", c.name, got, c.want)
		}
	}
}

// A relay that shows no polls and leaves its row pending may still be about to do
// something: the promise of a fast one is no measure of that.
func TestSilenceTakesItsTimeToTell(t *testing.T) {
	one := int64(1)
	c := &clock{at: time.Unix(0, 0), step: 10 * time.Millisecond}
	d := waiting(t, c, &ledgers{
		committed: []properties.Row{{Order: "o1"}},
		log:       []properties.Message{{Position: 1, Order: "o1", EventID: "e1"}},
		applied:   []properties.Effect{{EventID: "e1", Consumer: roles.ConsumerName, Count: 1}},
		backlog:   []properties.Backlog{{Consumer: roles.ConsumerName}},
		pending:   &one,
	}, targets.Drain{Polls: 3, Seconds: 0.2})
	d.refresh = func(context.Context) error { c.at = c.at.Add(100 * time.Millisecond); return nil }
	if err := d.conclude(t.Context()); err != nil {
		t.Fatal(err)
	}
	if drained, _ := ended(t, d.rec); drained.Basis != properties.BasisComplete || drained.Time < silentLeast {
		t.Errorf("it ended on %s after %v; want %s after %v", drained.Basis, drained.Time, properties.BasisComplete, silentLeast)
	}
}

// What is missing while a relay starts, or waits for the rest of a handshake that was
// broken off, is not lost, however long that takes its libraries. One that never comes is
// not waited for without end.
func TestARelayThatComesIsWaitedFor(t *testing.T) {
	t.Parallel()
	const promise = 500 * time.Millisecond
	relay := faults.Instance{Role: "relay"}
	opens := wire.Observation{Link: faults.Link{Instance: relay, Server: faults.Postgres}, Conn: 1, What: properties.WireOpen}
	answered := wire.Observation{Link: faults.Link{Instance: relay, Server: faults.Broker}, Conn: 1, What: properties.WireReply, Label: "connect"}
	for _, c := range []struct {
		name        string
		parted      bool          // it started, and its connection to the broker was cut
		after       time.Duration // that it comes; 0 when it never does
		least, most time.Duration
	}{
		{"it connects", false, 20 * time.Second, 25 * time.Second, 30 * time.Second},
		{"it never does", false, 0, history.AbsentMost + promiseTimes*promise, history.AbsentMost + 2*promiseTimes*promise},
		{"it is answered again", true, 20 * time.Second, 25 * time.Second, 30 * time.Second},
		{"it never is", true, 0, history.AbsentMost + promiseTimes*promise, history.AbsentMost + 2*promiseTimes*promise},
	} {
		t.Run(c.name, func(t *testing.T) {
			now := &clock{at: time.Unix(0, 0), step: time.Millisecond}
			d := waiting(t, now, &ledgers{committed: []properties.Row{{Order: "o1"}}}, targets.Drain{Seconds: promise.Seconds()})
			d.rec.add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: relay.String(), What: "started"}})
			comes := opens
			if c.parted {
				comes = answered
				d.rec.observe(opens)
				for _, what := range []string{"fired", "healed"} {
					d.rec.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: what, On: answered.Link.String(), Do: string(faults.Cut)}})
				}
			}
			begin, came := now.at, false
			d.refresh = func(context.Context) error {
				now.at = now.at.Add(500 * time.Millisecond)
				if c.after > 0 && !came && now.at.Sub(begin) > c.after {
					came = true
					d.rec.observe(comes)
				}
				return nil
			}
			if err := d.conclude(t.Context()); err != nil {
				t.Fatal(err)
			}
			drained, _ := ended(t, d.rec)
			if drained.Basis != properties.BasisPromise || drained.Time < c.least || drained.Time > c.most {
				t.Errorf("it ended on %s after %v; want %s after %v to %v", drained.Basis, drained.Time, properties.BasisPromise, c.least, c.most)
			}
		})
	}
}

// The rules measure a silence by the relay's own pauses, so the wait has to.
func TestASilenceIsMeasuredByTheRelaysPauses(t *testing.T) {
	for pause, want := range map[time.Duration]time.Duration{10 * time.Millisecond: silentLeast, 500 * time.Millisecond: 15 * time.Second} {
		now := &clock{at: time.Unix(0, 0), step: time.Millisecond}
		d := waiting(t, now, &ledgers{committed: []properties.Row{{Order: "o1"}}}, targets.Drain{Polls: 3, Seconds: 0.2})
		for range 2 {
			now.at = now.at.Add(pause)
			d.rec.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Link: "relay.0/postgres", What: properties.WireReply, Label: "select outbox idle"}})
		}
		d.refresh = func(context.Context) error { now.at = now.at.Add(500 * time.Millisecond); return nil }
		if err := d.conclude(t.Context()); err != nil {
			t.Fatal(err)
		}
		if drained, _ := ended(t, d.rec); drained.Basis != properties.BasisPromise || drained.Time < want || drained.Time > want+2*time.Second {
			t.Errorf("with pauses of %v it ended on %s after %v, want %v", pause, drained.Basis, drained.Time, want)
		}
	}
}
