package wire

import (
	"errors"
	"net"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

type withHeartbeats struct{ simple }

func (*withHeartbeats) Heartbeats() bool { return true }

// A silent connection carries nothing while a new one works. Healing tells the server, and a client with
// heartbeats. Any other client learns of it only from its own kernel, whose keepalives nobody answers.
func TestSilence(t *testing.T) {
	for unaware, protocol := range []Protocol{func() frame.Conversation { return new(withHeartbeats) }, newSimple} {
		s := serve(t)
		tr := newTrial(t, faults.Fault{Do: faults.Silence, At: point(t, `relay.0/broker "publish" #2 before`)})
		addr, err := tr.Link(broker, s.listener.Addr().String(), protocol)
		if err != nil {
			t.Fatal(err)
		}
		old := dial(t, addr)
		old.ask("publish|first")
		old.send("publish|lost")
		if f := tr.wait(); f.SilencedConnsWithoutHeartbeat != unaware {
			t.Errorf("%d clients are never told, want %d", f.SilencedConnsWithoutHeartbeat, unaware)
		}
		fresh := dial(t, addr)
		fresh.ask("publish|new")
		fresh.c.Close()
		tr.Heal(0)
		if got := s.closed(); !slices.Equal(got, []string{"publish|first", "publish|new"}) {
			t.Errorf("the server got %q", got)
		}
		if unaware == 0 {
			old.ended()
			continue
		}
		if err := old.c.(*net.TCPConn).SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 1}); err != nil {
			t.Fatal(err)
		}
		if _, err := receive(old.c); !errors.Is(err, syscall.ETIMEDOUT) {
			t.Errorf("the client read %v, want its keepalives to run out", err)
		}
	}
}

func TestASilenceNeedsAConnection(t *testing.T) {
	tr := newTrial(t, faults.Fault{Do: faults.Silence, On: broker, At: point(t, `relay.0/postgres "insert" #1 before`)})
	tr.link(broker, serve(t))
	dial(t, tr.link(relay0, serve(t))).ask("insert")
	if s := tr.FaultStatuses()[0]; s.Fired() || s.NotFiredReason != "relay.0/broker had no open connection" {
		t.Errorf("%s: %s", s.State, s.NotFiredReason)
	}
}
