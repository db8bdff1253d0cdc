//go:build whole

package rabbitbroker

import (
	"net"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// TestAPortIsTaken: a port that was free may be somebody else's by the time that the
// server listens there, and that is no reason to give up.
func TestAPortIsTaken(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	for name, place := range map[string]int{"clients": 0, "management": 1, "mapper": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stranger, err := net.Listen("tcp", server.LoopbackAddr(0))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = stranger.Close() }()
			chosen := 0
			o := options(t)
			r := &RabbitMQ{Base: broker.NewBase(brokers.RabbitMQ, o)}
			err = r.startChild(t.Context(), o, func(free []int) ports {
				if chosen++; chosen == 1 {
					free[place] = stranger.Addr().(*net.TCPAddr).Port
				}
				return assignPorts(free)
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Managed.Close(); err != nil {
				t.Error(err)
			}
			if chosen != 2 {
				t.Errorf("ports were chosen %d times, want twice", chosen)
			}
		})
	}
}
