package rabbitbroker

import (
	"context"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// The client gets each refusal as the broker's own, the log lacks those messages, and the connection goes on.
func testInjectedErrors(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	proxy, err := wiretest.StartProxy(brokers.RabbitMQ, r.Addr(), r.Codec(),
		"#2 before, with nack", "#4 before, with return", "#6 before, with blocked, for 1m", "#7 before, with channel-closed")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Close() })
	conn, err := amqp.Dial(s.Address(proxy.Addr).URL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.CloseDeadline(time.Now().Add(time.Minute)) })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var ch *amqp.Channel
	var closed chan *amqp.Error
	open := func(selectMode func() error) {
		ch = channel(t, conn)
		if closed = ch.NotifyClose(make(chan *amqp.Error, 1)); selectMode() != nil {
			t.Fatal("the new channel does not work")
		}
	}
	confirms := func() error { return ch.Confirm(false) }
	start := func(body string) *amqp.DeferredConfirmation {
		t.Helper()
		confirm, err := ch.PublishWithDeferredConfirm("events", "k", true, false, amqp.Publishing{Body: []byte(body), DeliveryMode: amqp.Persistent})
		if err != nil {
			t.Fatal(err)
		}
		return confirm
	}
	expect := func(confirm *amqp.DeferredConfirmation, want bool) {
		t.Helper()
		if got, err := confirm.WaitContext(ctx); got != want || err != nil {
			t.Fatalf("publish %d is confirmed: %v, want %v: %v", confirm.DeliveryTag, got, want, err)
		}
	}
	expectClose := func(code int, text string) {
		t.Helper()
		if e := receive(ctx, t, closed); e == nil || e.Code != code || !strings.Contains(e.Reason, text) {
			t.Errorf("the channel is closed with %v, want %d and %q", e, code, text)
		}
	}

	open(confirms)
	returns, blocks := ch.NotifyReturn(make(chan amqp.Return, 1)), conn.NotifyBlocked(make(chan amqp.Blocking, 2))
	long := strings.Repeat("x", 300<<10) // several frames
	for i, confirm := range []*amqp.DeferredConfirmation{start("a"), start("nacked"), start("b"), start(long), start("c")} {
		expect(confirm, i != 1)
	}
	if m := receive(ctx, t, returns); string(m.Body) != long || m.ReplyCode != amqp.NoRoute || m.Exchange != "events" || m.RoutingKey != "k" {
		t.Errorf("%.10q came back from %s/%s with %d", m.Body, m.Exchange, m.RoutingKey, m.ReplyCode)
	}

	confirm := start("d")
	if !receive(ctx, t, blocks).Active {
		t.Error("the connection is not blocked")
	}
	wantLog(t, s, false, "a", "b", "c")
	if proxy.Heal(2); receive(ctx, t, blocks).Active {
		t.Error("the connection is not unblocked")
	}
	expect(confirm, true)
	proxy.Outcomes() // the order of the confirms so far depends on the broker's speed

	expect(start("closed"), false)
	expectClose(amqp.NotFound, "no exchange 'events'")
	open(confirms)
	expect(start(wiretest.Poison), false)
	expectClose(amqp.PreconditionFailed, "message size 6")
	open(func() error { return ch.Tx() })
	start("rolled back")
	start(wiretest.Poison)
	expectClose(amqp.PreconditionFailed, "message size 6")
	open(confirms)
	expect(start("e"), true)
	if got, want := proxy.Outcomes(), "channel-closed too-large ok"; got != want {
		t.Errorf("the proxy saw %q, want %q", got, want)
	}
	// No recorder tells the log of the transaction, so the queue is asked instead.
	var queued []string
	for m, ok, _ := ch.Get("q", true); ok; m, ok, _ = ch.Get("q", true) {
		queued = append(queued, string(m.Body))
	}
	if got := strings.Join(queued, " "); got != "a b c d e" {
		t.Errorf("the queue holds %.50q", got)
	}
}

func receive[T any](ctx context.Context, t *testing.T, c <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-c:
	case <-ctx.Done():
		t.Fatalf("the client got no %T", value)
	}
	return value
}
