package rabbitbroker

import (
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestTheLogMarksWhatOnlyTheHarnessReceived(t *testing.T) {
	for _, c := range []struct {
		exchange string
		queues   []any
		want     bool
	}{
		{"", []any{"ours"}, true},
		{"", []any{"ours", "missing"}, true},
		{"", []any{"ours", "late"}, false},
		{"declared", []any{"ours"}, true},
		{"declared", []any{"billing"}, false},
		{"created", []any{"ours"}, false},
		{"with-alternate", []any{"ours"}, false},
	} {
		l := &newObserver(nil).ledger
		l.watchOwnCopies("ours", []string{"created"})
		l.ownCopies.isQueueMissing = map[string]bool{"missing": true, "late": true}
		l.ownCopies.noteDeclaration(frame.Destination{Kind: frame.Queue, Name: "late"})
		l.ownCopies.noteDeclaration(frame.Destination{Kind: frame.Exchange, Name: "with-alternate", HasArguments: true})
		l.handleObserverMessage(amqp.Delivery{Exchange: traceExchange, RoutingKey: publishTracePrefix + c.exchange,
			Headers: amqp.Table{"exchange_name": c.exchange, "routing_keys": []any{"created"}, "routed_queues": c.queues}})
		if got := l.logFrom(0).Messages; len(got) != 1 || got[0].ReachedOnlyHarness != c.want {
			t.Errorf("%+v: the log is %+v", c, got)
		}
	}
}
