package natsbroker

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// The client gets each refusal as the server's own error, the stream lacks those messages, and the connection goes on.
func testInjectedErrors(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	proxy, err := wiretest.StartProxy(brokers.NATS, n.Addr(), n.Codec(), "#2 before, with api-error", "#3 before, with no-responders", "#6 before, with api-error, for 1m")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Close() })
	conn, err := nats.Connect(s.Address(proxy.Addr).URL, nats.NoReconnect(), nats.NoEcho(), nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	publish := func(body string, want error) {
		t.Helper()
		if _, err := js.Publish(t.Context(), s.Topic(), []byte(body), jetstream.WithRetryAttempts(0)); !errors.Is(err, want) {
			t.Errorf("%.10s is answered with %v, want %v", body, err, want)
		}
	}
	insufficient := &jetstream.APIError{ErrorCode: 10023}
	publish("a", nil)
	publish("b", insufficient)
	publish("c", jetstream.ErrNoStreamResponse)
	publish(wiretest.Poison, &jetstream.APIError{ErrorCode: 10054})
	publish("d", nil)
	publish("e", insufficient)
	publish(string(make([]byte, 1<<20)), insufficient) // the frame is longer than a codec reads
	proxy.Heal(2)
	publish("f", nil)
	if got, want := proxy.Outcomes(), "ok api-error no-responders too-large ok api-error api-error ok"; got != want {
		t.Errorf("the proxy saw %q, want %q", got, want)
	}
	log, err := messages(t, s)
	var stored []string
	for _, m := range log {
		stored = append(stored, string(m.Data))
	}
	if err != nil || !slices.Equal(stored, []string{"a", "d", "f"}) {
		t.Errorf("the log holds %.10q: %v", stored, err)
	}
}
