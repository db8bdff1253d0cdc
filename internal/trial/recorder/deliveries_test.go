package recorder

import (
	"maps"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// step is something that happens to a recorder.
type step func(*Recorder)

func started(instance string) step {
	return func(r *Recorder) {
		r.Add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: instance, What: "started"}})
	}
}

// onConsumerLink is an observation on a consumer's link to the broker.
func onConsumerLink(consumer int, what, label string, e frame.Event) step {
	return func(r *Recorder) {
		r.Observe(wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "consumer", Index: consumer}, Server: faults.Broker}, Kind: what, Label: label, Event: e})
	}
}

// recorderAfter returns a recorder that has seen the steps.
func recorderAfter(what ...step) *Recorder {
	r := New(nil, nil, steppingClock())
	for _, do := range what {
		do(r)
	}
	return r
}

// A dead process leaves its non-durable consumer on the broker, and no process will take its messages. A consumer
// that may still be used is not abandoned.
func TestAConsumerOfADeadProcessIsAbandoned(t *testing.T) {
	started := started("consumer.0")
	deliver := func(consumer string) step {
		return onConsumerLink(0, properties.WirePush, "ping", frame.Event{Message: &frame.Message{Consumer: consumer}})
	}
	old, young := broker.Consumer{Name: "old"}, broker.Consumer{Name: "young"}
	durable := func(c broker.Consumer) broker.Consumer { c.Durable = true; return c }
	for _, c := range []struct {
		name       string
		what       []step
		old, young broker.Consumer
		want       bool
	}{
		{"another life has its own", []step{started, deliver("old"), started, deliver("young")}, old, young, true},
		{"the process lives", []step{started, deliver("old"), deliver("young")}, old, young, false},
		{"the next life has none yet", []step{started, deliver("old"), started}, old, young, false},
		{"the next life uses it", []step{started, deliver("old"), started, deliver("young"), deliver("old")}, old, young, false},
		{"it never delivered", []step{started, started, deliver("young")}, old, young, false},
		{"it is durable", []step{started, deliver("old"), started, deliver("young")}, durable(old), young, false},
		{"the next life has a durable one", []step{started, deliver("old"), started, deliver("young")}, old, durable(young), false},
		{"somebody waits for it", []step{started, deliver("old"), started, deliver("young")}, broker.Consumer{Name: "old", HasReader: true}, young, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := recorderAfter(c.what...).Deliveries.IsConsumerAbandoned(c.old, []broker.Consumer{c.old, c.young}); got != c.want {
				t.Errorf("abandoned: %t, want %t", got, c.want)
			}
		})
	}
}

// A member of a consumer group is dead once its process was restarted, and is reported once. A member that was
// only disconnected is still alive.
func TestMembersOfDeadProcesses(t *testing.T) {
	started := started("consumer.0")
	join := func(id string) step {
		return onConsumerLink(0, properties.WireRequest, "api join group", frame.Event{Member: &frame.ConsumerGroupMember{Group: "kitchen", ID: id}})
	}
	r := recorderAfter(started, join("m1"), join("m1"))
	if dead := r.Deliveries.TakeDeadGroupMembers(); len(dead) > 0 {
		t.Errorf("%v of a process that lives", dead)
	}
	started(r)
	join("m2")(r)
	if dead := r.Deliveries.TakeDeadGroupMembers(); len(dead) != 1 || dead[0] != (broker.Member{Group: "kitchen", ID: "m1"}) {
		t.Errorf("got %v, want m1", dead)
	}
	if dead := r.Deliveries.TakeDeadGroupMembers(); len(dead) > 0 {
		t.Errorf("%v again", dead)
	}
}

// A group without offsets that starts at the newest message skips the messages of a dead member. Messages that a
// living member may still take do not count, and neither do those from before the first fetch.
func TestWhatAGroupPassesOver(t *testing.T) {
	fetch := func(number int, group string, offset int64) step {
		return onConsumerLink(number, properties.WireOneWay, "pull", frame.Event{Fetch: &frame.Fetch{Consumer: group, StartOffsets: []frame.PartitionOffset{{Topic: "orders", Offset: offset}}}})
	}
	one, other := started("consumer.0"), started("consumer.1")
	for _, c := range []struct {
		name string
		what []step
		want int // of the offsets 0, 1 and 2
	}{
		{"the next life begins at the end", []step{one, fetch(0, "kitchen", 0), one, fetch(0, "kitchen", 3)}, 3},
		{"it begins between", []step{one, fetch(0, "kitchen", 0), one, fetch(0, "kitchen", 2)}, 2},
		{"the first one came late", []step{one, fetch(0, "kitchen", 2), one, fetch(0, "kitchen", 3)}, 1},
		{"it goes back later", []step{one, fetch(0, "kitchen", 0), one, fetch(0, "kitchen", 3), fetch(0, "kitchen", 0)}, 0},
		{"it has not come back", []step{one, fetch(0, "kitchen", 0), one}, 0},
		{"the process lives", []step{one, fetch(0, "kitchen", 0), fetch(0, "kitchen", 3)}, 0},
		{"another member lives that was to get them", []step{one, other, fetch(0, "kitchen", 0), fetch(1, "kitchen", 0), one, fetch(0, "kitchen", 3)}, 0},
		{"another member goes on behind them", []step{one, other, fetch(0, "kitchen", 0), one, fetch(1, "kitchen", 3)}, 3},
		{"another group does", []step{one, fetch(0, "kitchen", 0), one, fetch(0, "billing", 3)}, 0},
		{"nobody knows whose fetch it is", []step{one, fetch(0, "", 0), one, fetch(0, "", 3)}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			group := broker.Consumer{Name: "kitchen", Pending: 3, PendingWithoutOffset: []broker.RecordPosition{{Topic: "orders"}, {Topic: "orders", Offset: 1}, {Topic: "orders", Offset: 2}}}
			if got := recorderAfter(c.what...).Deliveries.CountSkippedMessages(group); got != c.want {
				t.Errorf("%d passed over, want %d", got, c.want)
			}
		})
	}
}

// steppingClock returns a clock that advances by a millisecond each time it is read.
func steppingClock() func() time.Time {
	now := time.Unix(0, 0)
	return func() time.Time {
		now = now.Add(time.Millisecond)
		return now
	}
}

func TestWhichParkedTopicsAreRead(t *testing.T) {
	var p retryTopics
	see := func(role, label string, e frame.Event) {
		o := wire.Observation{Label: label, Event: e}
		o.Link.Role = role
		p.observe(o)
	}
	for topic, role := range map[string]string{"orders": "relay", "again": "consumer", "later": "consumer", "dead": "consumer"} {
		see(role, "publish", frame.Event{Message: &frame.Message{Subject: topic}})
	}
	see("consumer", "pull", frame.Event{MissingTopics: []string{"later", "dead"}, Fetch: &frame.Fetch{StartOffsets: []frame.PartitionOffset{{Topic: "orders"}, {Topic: "again"}}}})
	see("consumer", "pull", frame.Event{MissingTopics: []string{"later"}})
	if got := p.hasReaderByTopic(); !maps.Equal(got, map[string]bool{"again": true, "later": true, "dead": false}) {
		t.Errorf("got %v", got)
	}
}
