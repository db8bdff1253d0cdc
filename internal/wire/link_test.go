package wire

import (
	"net"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Toxiproxy runs the client's direction before it starts the server's. The test stands still between the two.
func TestALastingFaultCoversAConnectionFromItsFirstByte(t *testing.T) {
	at := point(t, `relay.0/broker "publish" #1 before`)
	for name, test := range map[string]struct {
		fault       faults.Fault
		isForwarded bool
	}{
		"outage":     {fault: faults.Fault{At: at, Do: faults.Cut, For: time.Second}},
		"hang":       {fault: faults.Fault{At: at, Do: faults.Hang}},
		"pause":      {fault: faults.Fault{At: at, Do: faults.Pause, For: time.Second}},
		"kill":       {fault: faults.Fault{At: at, Do: faults.Kill}},
		"restart":    {fault: faults.Fault{At: at, Do: faults.RestartServer, Server: faults.Broker}},
		"single cut": {fault: faults.Fault{At: at, Do: faults.Cut}, isForwarded: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, tr := serve(t), newTrial(t, test.fault)
			c := dial(t, tr.link(broker, s))
			c.ask("select") // a reply shows that this connection has both directions
			c.send("publish")
			tr.wait()
			client, server := net.Pipe()
			tr.Board.mu.Lock()
			defer tr.Board.mu.Unlock()
			h := &tr.network.linksByName[broker].accept(&handedConn{client: client, server: server}).toServer
			h.bufferReceivedBytes(pack("publish"))
			if got := h.planNextWrite().bytes; len(got) > 0 != test.isForwarded {
				t.Errorf("the server gets %q", got)
			}
		})
	}
}
