package natsbroker

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// The stream has the server's default window of two minutes.
func testDuplicateWindow(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	_, js, _ := n.currentConnections()
	isDuplicate := func() bool {
		t.Helper()
		ack, err := js.Publish(t.Context(), s.Topic(), nil, jetstream.WithMsgID("a"))
		if err != nil {
			t.Fatal(err)
		}
		return ack.Duplicate
	}
	isDuplicate()
	// The last case shows that the stream has got its own window back.
	for _, c := range []struct {
		age           time.Duration
		wantForgotten bool
	}{{time.Minute, false}, {time.Hour, true}, {time.Minute, false}} {
		hasEnded, err := s.ForgetIDsAfter(t.Context(), c.age)
		if err != nil {
			t.Fatal(err)
		}
		if isForgotten := !isDuplicate(); hasEnded != c.wantForgotten || isForgotten != c.wantForgotten {
			t.Errorf("after %s, the window has ended: %t, and the id is forgotten: %t; want %t", c.age, hasEnded, isForgotten, c.wantForgotten)
		}
	}
}
