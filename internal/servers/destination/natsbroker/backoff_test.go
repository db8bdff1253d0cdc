package natsbroker

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// One message goes through the steps of a backoff while those behind it are acknowledged. Its own
// step is told, and it is hastened at each.
func testBackoff(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	for _, data := range []string{"a", "b", "c"} {
		publish(t, n, s, data)
	}
	handle, err := stream(t, n, s)
	if err != nil {
		t.Fatal(err)
	}
	c, err := handle.CreateConsumer(t.Context(), jetstream.ConsumerConfig{
		Durable: "steps", FilterSubject: s.Topic(), AckPolicy: jetstream.AckExplicitPolicy, BackOff: []time.Duration{time.Hour, 2 * time.Hour, 3 * time.Hour},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range taken(t, c, 3, time.Minute)[1:] {
		if err := m.DoubleAck(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []time.Duration{0, 2 * time.Hour, 3 * time.Hour, 3 * time.Hour} {
		list, err := s.Consumers(t.Context())
		if err != nil || len(list) != 1 || list[0].AckWait != time.Hour || list[0].RedeliveryAckWait != want {
			t.Fatalf("got %+v, %v; want a backoff of %v", list, err, want)
		}
		if err := s.ForceRedelivery(t.Context(), time.Millisecond); err != nil {
			t.Fatal(err)
		}
		taken(t, c, 1, 30*time.Second)
	}
}
