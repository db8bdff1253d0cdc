package wire

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestAFaultOnAServerHoldsTheRequestsToThatServer(t *testing.T) {
	postgres, broker := serve(t), serve(t)
	tr := newTrial(t, faults.Fault{Do: faults.Failover, Server: faults.Postgres, At: point(t, `relay.0/postgres "insert" #1 before`)})
	app := link0("app.0/postgres")
	atPoint, other, elsewhere := dial(t, tr.link(relay0, postgres)), dial(t, tr.link(app, postgres)), dial(t, tr.link(link0("relay.0/broker"), broker))
	atPoint.send("insert")
	tr.wait()
	other.send("select")
	tr.kept(app, len(pack("select")))
	elsewhere.ask("publish")
	if got := postgres.texts(); len(got) > 0 {
		t.Errorf("the server got %q during the fault", got)
	}
	tr.Heal(0)
	atPoint.want("+")
	other.want("+")
}

func TestARestartDropsTheMessageOfItsPoint(t *testing.T) {
	for moment, served := range map[string][]string{"before": nil, "unanswered": {"insert"}} {
		s := serve(t)
		tr := newTrial(t, faults.Fault{Do: faults.RestartServer, Server: faults.Postgres, At: point(t, `relay.0/postgres "insert" #1 `+moment)})
		addr := tr.link(relay0, s)
		c := dial(t, addr)
		c.send("insert")
		tr.wait()
		s.until("the connection", func() bool { return s.open == 1 })
		// The server may be back before the proxy has noticed the end of the old connection.
		tr.AdvanceShutdown(0, ServerHasEnded)
		tr.Heal(0)
		dial(t, addr).ask("select")
		s.change(func() { s.all[0].Close() })
		c.ended()
		if got := s.texts(); !slices.Equal(got, append(served, "select")) {
			t.Errorf("%s: the server got %q", moment, got)
		}
	}
}

func TestAPointOnTheOtherServerGoesOnDuringTheDowntime(t *testing.T) {
	tr := newTrial(t, faults.Fault{Do: faults.RestartServer, Server: faults.Broker, At: point(t, `relay.0/postgres "insert" #1 before`)})
	c := dial(t, tr.link(relay0, serve(t)))
	c.send("insert")
	tr.wait()
	tr.AdvanceShutdown(0, ServerIsEnding)
	tr.kept(relay0, len(pack("insert")))
	tr.AdvanceShutdown(0, ServerHasEnded)
	c.want("+")
}
