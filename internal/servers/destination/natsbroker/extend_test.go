package natsbroker

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func testExtend(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	for _, l := range []broker.Layout{{Topics: []string{"placed"}}, {Topics: []string{"placed"}, ExistingStreamName: "SHOP"}} {
		next, err := s.Extend(t.Context(), l)
		if err != nil {
			t.Fatal(err)
		}
		s = next.(*Stream)
		publish(t, n, s, s.Name())
		if stored, err := messages(t, s); err != nil || len(stored) != 1 || stored[0].Topic != "placed" {
			t.Errorf("the stream %s has %v, %v", s.Name(), stored, err)
		}
	}
	if err := s.Drop(t.Context()); err != nil {
		t.Error(err)
	}
	_, js, _ := n.currentConnections()
	if left, err := listStreams(t.Context(), js); err != nil || len(left) > len(s.targetStreams.earlierNames) {
		t.Errorf("the streams %v are left: %v", left, err)
	}
}
