package recorder

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestARelayHasResumedWhenItPollsOrWorks(t *testing.T) {
	relay := faults.Instance{Role: "relay"}
	wired := func(on faults.Instance, server faults.Server, label string, e frame.Event) func(*Recorder) {
		return func(r *Recorder) {
			r.Observe(wire.Observation{Link: faults.Link{Instance: on, Server: server}, Kind: properties.WireReply, Label: label, Event: e})
		}
	}
	process := func(what string) func(*Recorder) {
		return func(r *Recorder) {
			r.Add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: "relay.0", What: what}})
		}
	}
	fault := func(what, on string) func(*Recorder) {
		return func(r *Recorder) {
			r.Add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: what, On: on}})
		}
	}
	poll := wired(relay, faults.Postgres, "select outbox", frame.Event{Idle: true})
	work := wired(relay, faults.Broker, "publish", frame.Event{ChangedRows: true})
	connect := wired(relay, faults.Postgres, "connect", frame.Event{})
	for _, c := range []struct {
		name string
		what []func(*Recorder)
		want bool
	}{
		{"never disturbed", []func(*Recorder){process("started")}, true},
		{"killed, not started yet", []func(*Recorder){process("started"), poll, fault("fired", "relay.0"), process("killed")}, false},
		{"started again", []func(*Recorder){process("started"), poll, fault("fired", "relay.0"), process("started")}, false},
		{"connected again", []func(*Recorder){process("started"), poll, fault("fired", "relay.0"), process("started"), connect}, false},
		{"polls again", []func(*Recorder){process("started"), poll, fault("fired", "relay.0"), process("started"), connect, poll}, true},
		{"works again", []func(*Recorder){process("started"), poll, fault("fired", "relay.0/broker"), fault("healed", "relay.0/broker"), work}, true},
		{"polled while it was cut off", []func(*Recorder){process("started"), fault("fired", "relay.0/broker"), poll, fault("healed", "relay.0/broker")}, false},
		{"exited and was started again", []func(*Recorder){process("started"), poll, process("exited"), process("started")}, false},
		{"another was hit", []func(*Recorder){process("started"), poll, fault("fired", "app.0"), fault("healed", "consumer.0/broker")}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := New(nil, nil, faults.Relay, steppingClock())
			for _, do := range c.what {
				do(r)
			}
			if got := r.Activity.OfInstance(relay).HasResumed(); got != c.want {
				t.Errorf("back: %t, want %t", got, c.want)
			}
		})
	}
}

// relaySends makes a relay publish, or find a row with any other statement.
func relaySends(rec *Recorder, replica int, labels ...string) {
	for _, label := range labels {
		link := faults.Link{Instance: faults.Instance{Role: "relay", Index: replica}, Server: faults.Postgres}
		if label == "publish" {
			link.Server = faults.Broker
		}
		rec.Observe(wire.Observation{Link: link, Kind: properties.WireReply, Label: label, Event: frame.Event{Rows: 1}})
	}
}

// A pool may reset each connection that it gets back by a statement that returns a row, as asyncpg's does.
func TestOnlyWhatTakesRowsIsAClaim(t *testing.T) {
	const reset, take = "select pg_advisory_unlock_all()", "update outbox"
	for name, c := range map[string]struct {
		standby []string
		claims  bool
	}{
		"it polls":       {[]string{reset, reset}, false},
		"it takes a row": {[]string{reset, take, reset}, true},
		"it published":   {[]string{reset, take, reset, "publish"}, false},
	} {
		rec := New(nil, nil, faults.Relay, time.Now)
		relaySends(rec, 0, reset, take, reset, "publish")
		relaySends(rec, 1, c.standby...)
		if got := !rec.Activity.LastRowClaimBeforeFirstPublish().IsZero(); got != c.claims {
			t.Errorf("%s, and has a claim: %t", name, got)
		}
	}
}

// If a fault hits a relay between publishing and marking an event, the event will be published again. Work on
// other rows does not change that.
func TestAnUnmarkedEventMayBeRepublished(t *testing.T) {
	relay, other := faults.Instance{Role: "relay"}, faults.Instance{Role: "relay", Index: 1}
	seen := func(on faults.Instance, server faults.Server, what, label string, e frame.Event) step {
		return func(r *Recorder) {
			r.Observe(wire.Observation{Link: faults.Link{Instance: on, Server: server}, ConnID: on.Index + 1, Kind: what, Label: label, Event: e})
		}
	}
	publish := func(on faults.Instance, body string) step {
		return seen(on, faults.Broker, properties.WireRequest, "publish", frame.Event{Message: &frame.Message{Subject: "orders", Data: []byte(body)}})
	}
	postgres := func(what string, e frame.Event) step { return seen(relay, faults.Postgres, what, "statement", e) }
	mark := postgres(properties.WireReply, frame.Event{ChangedRows: true, TransactionOutcome: "commit"})
	update := postgres(properties.WireReply, frame.Event{ChangedRows: true, InTransaction: true})
	commit := postgres(properties.WireReply, frame.Event{TransactionOutcome: "commit"})
	fired := func(on string) step {
		return func(r *Recorder) {
			r.Add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: "fired", On: on}})
		}
	}
	started := func(r *Recorder) {
		r.Add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: "relay.0", What: "started"}})
	}
	one, two := `{"order":"o1"}`, `{"order":"o2"}`
	for _, c := range []struct {
		name string
		what []step
		want bool
	}{
		{"nothing was hit", []step{started, publish(relay, one)}, false},
		{"killed before it marked", []step{started, publish(relay, one), fired("relay.0"), started}, true},
		{"exited before it marked", []step{started, publish(relay, one), started}, true},
		{"cut before it marked", []step{started, publish(relay, one), fired("relay.0/postgres")}, true},
		{"another was hit", []step{started, publish(relay, one), fired("relay.1"), fired("app.0")}, false},
		{"published again", []step{publish(relay, one), fired("relay.0"), publish(relay, one)}, false},
		{"published again by another", []step{publish(relay, one), fired("relay.0"), publish(other, one)}, false},
		{"another row is published and marked", []step{publish(relay, one), fired("relay.0"), publish(relay, two), mark}, true},
		{"one of two is published again", []step{publish(relay, one), publish(relay, two), fired("relay.0"), publish(relay, two)}, true},
		{"marked", []step{publish(relay, one), mark, fired("relay.0")}, false},
		{"marked, which it did not learn", []step{publish(relay, one), postgres(properties.WireAnswered, frame.Event{ChangedRows: true, TransactionOutcome: "commit"}), fired("relay.0")}, false},
		{"marked in a transaction", []step{publish(relay, one), update, commit, fired("relay.0")}, false},
		{"marked in a transaction that was not committed", []step{publish(relay, one), update, fired("relay.0")}, true},
		{"marked in a transaction that was rolled back", []step{publish(relay, one), update, postgres(properties.WireReply, frame.Event{TransactionOutcome: "rollback"}), fired("relay.0")}, true},
		{"only read in a transaction", []step{publish(relay, one), commit, fired("relay.0")}, true},
		{"its position confirmed", []step{publish(relay, one), postgres(properties.WireOneWay, frame.Event{}), fired("relay.0")}, false},
		{"an old position confirmed", []step{publish(relay, one), postgres(properties.WireOneWay, frame.Event{Idle: true}), fired("relay.0")}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			reader, err := manifest.CompileEvent(targets.EventRules{Order: "body:$.order", ID: "header:Event-Id"})
			if err != nil {
				t.Fatal(err)
			}
			r := New(reader, nil, faults.Relay, steppingClock())
			for _, do := range c.what {
				do(r)
			}
			if got := r.Activity.RelayMayRepublish(false); got != c.want {
				t.Errorf("owing: %t, want %t", got, c.want)
			}
		})
	}
}

// A relay that reads the same row again is idle when it does nothing with it, and
// at work when it publishes it each time.
func TestWhatIsReadAgainIsAPollUntilTheRelayActs(t *testing.T) {
	reply := func(conn int, exchange, same uint64, e frame.Event) wire.Observation {
		e.SameResultAsExchange, e.Idle = same, e.Idle || same != 0
		return wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres},
			ConnID: conn, ExchangeID: exchange, Kind: properties.WireReply, Label: "select outbox", Event: e}
	}
	read := func(conn int, exchange, same uint64) wire.Observation {
		return reply(conn, exchange, same, frame.Event{Rows: 1})
	}
	empty := func(exchange uint64) wire.Observation { return reply(1, exchange, 0, frame.Event{Idle: true}) }
	took := func(exchange, same uint64) wire.Observation {
		return reply(1, exchange, same, frame.Event{Rows: 1, ChangedRows: true})
	}
	publish := wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Broker},
		ConnID: 9, ExchangeID: 1, Kind: properties.WireOneWay, Label: "publish"}
	mark := reply(2, 1, 0, frame.Event{Rows: 1, ChangedRows: true})
	for _, c := range []struct {
		name  string
		what  []wire.Observation
		polls int
		since int
	}{
		{"polls that return nothing", []wire.Observation{empty(1), empty(2)}, 2, 2},
		{"polls that return the same", []wire.Observation{read(1, 1, 0), read(1, 2, 1), read(1, 3, 2)}, 2, 2},
		{"published again and again", []wire.Observation{read(1, 1, 0), publish, read(1, 2, 1), publish, read(1, 3, 2)}, 0, 0},
		{"two reads a round, published again", []wire.Observation{read(1, 1, 0), read(1, 2, 0), publish, read(1, 3, 1), read(1, 4, 2)}, 0, 0},
		{"published, and left alone after", []wire.Observation{read(1, 1, 0), publish, read(1, 2, 1), read(1, 3, 2)}, 1, 1},
		{"marked on another connection", []wire.Observation{read(1, 1, 0), mark, read(1, 2, 1), read(1, 3, 2), mark}, 1, 0},
		{"empty behind a publish", []wire.Observation{publish, empty(1)}, 1, 1},
		{"a function that takes nothing", []wire.Observation{took(1, 0), took(2, 1), took(3, 2)}, 2, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := New(&manifest.EventReader{}, nil, faults.Relay, time.Now)
			for _, o := range c.what {
				r.Observe(o)
			}
			if got := r.Activity.RelayStats(); got.IdlePolls != c.polls || got.IdlePollsSinceWork != c.since {
				t.Errorf("%d polls, %d since work; want %d and %d", got.IdlePolls, got.IdlePollsSinceWork, c.polls, c.since)
			}
		})
	}
}
