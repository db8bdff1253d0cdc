package amqpwire

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestTheClientSettlesTheHeartbeat(t *testing.T) {
	for seconds, want := range map[uint16]bool{0: false, 60: true} {
		c := New()
		if _, err := c.Read(frame.FromClient, []byte(do(0, 10, 31, uint16(2047), uint32(131072), seconds))); err != nil || c.Heartbeats() != want {
			t.Errorf("a heartbeat of %d seconds: %v, %v", seconds, c.Heartbeats(), err)
		}
	}
}
