package rabbitbroker

import (
	"reflect"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

func TestWhatTheQueuesLoseInARestart(t *testing.T) {
	holding := func(name string, durable bool, n int) queue {
		return queue{Name: name, Type: queueTypeClassic, Durable: durable, ReadyCount: &n, UnackedCount: new(0)}
	}
	var l ledger
	persistent := amqp.Delivery{Headers: amqp.Table{"properties": amqp.Table{"delivery_mode": int32(2)}}}
	l.recordRouting(persistent, []any{"kept", "shrunk"})
	l.recordRouting(amqp.Delivery{}, []any{"transient", "empty"})
	l.expectDisconnect()
	l.recordRouting(persistent, []any{"late"})
	got := l.compareQueues(
		[]queue{holding("kept", true, 1), holding("shrunk", true, 2), holding("transient", true, 1), holding("empty", true, 0), holding("late", true, 0), holding("temporary", false, 0), holding("gone", true, 0)},
		[]queue{holding("kept", true, 1), holding("shrunk", true, 1), holding("transient", true, 1), holding("empty", true, 0), holding("late", true, 0)})
	want := loss.Report{FilledQueues: []string{"kept", "shrunk", "transient", "late"}, Losses: []loss.Loss{
		{Kind: loss.Messages, Name: "shrunk"}, {Kind: loss.Messages, Name: "transient", IsBySetting: true},
		{Kind: loss.Queue, Name: "temporary", IsBySetting: true}, {Kind: loss.Queue, Name: "gone"},
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOnlyAPreparedRestartLeavesNoGap(t *testing.T) {
	for name, c := range map[string]struct{ isPrepared, lacksTrace, hasGap bool }{
		"unprepared": {false, false, true}, "prepared": {true, false, false}, "a publish without its trace": {true, true, true},
	} {
		l := &newObserver(nil).ledger
		if c.isPrepared {
			l.expectDisconnect()
		}
		if c.lacksTrace {
			l.observePublish(broker.Message{}, false)
		}
		if l.recordDisconnect(); (len(l.logFrom(0).MissingSequences) > 0) != c.hasGap {
			t.Errorf("%s: the log is %+v", name, l.logFrom(0))
		}
	}
}
