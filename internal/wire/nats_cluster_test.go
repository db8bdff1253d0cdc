package wire_test

import (
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// A client behind the proxy learns no address of a cluster, neither when it connects nor when a
// server joins. Behind a proxy that does not read, it learns them all.
func TestNATSClientsLearnNoWayPastTheProxy(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	start := func(routes string) *server.Server {
		options := &server.Options{
			Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true, NoLog: true,
			Cluster: server.ClusterOpts{Name: "c", Host: "127.0.0.1", Port: server.RANDOM_PORT},
		}
		if routes != "" {
			options.Routes = server.RoutesFromStr(routes)
		}
		s, err := server.NewServer(options)
		if err != nil {
			t.Fatal(err)
		}
		s.Start()
		t.Cleanup(func() {
			s.Shutdown()
			s.WaitForShutdown()
		})
		if !s.ReadyForConnections(patience) {
			t.Fatal("nats-server is not ready")
		}
		return s
	}
	first := start("")
	proxy := newRun(t, "relay.0/broker", first.Addr().String(), readNATS).addr
	early := dialNATS(t, proxy).Conn()
	unread := dialNATS(t, newRun(t, "relay.0/broker", first.Addr().String(), nil).addr).Conn()
	start("nats://" + first.ClusterAddr().String())
	for end := time.Now().Add(patience); len(unread.DiscoveredServers()) < 2; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the cluster has told of %v alone", unread.DiscoveredServers())
		}
	}
	for _, client := range []*nats.Conn{early, dialNATS(t, proxy).Conn()} {
		if err := client.FlushTimeout(patience); err != nil || len(client.Servers()) != 1 {
			t.Errorf("the client knows %v: %v", client.Servers(), err)
		}
	}
}
