package target

import (
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// Host names lead to a proxy on the server's usual port. If another program has that port, they lead nowhere.
func TestProxiesInANetwork(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	hosts := map[string]string{"db": manifest.HostPostgres, "queue": manifest.HostBroker}
	for _, c := range []struct {
		name, gateway, port string
		role                targets.Container
		known               []string
		refused             string
	}{
		{"where it is expected", "127.0.0.1", "0", targets.Container{Hosts: hosts, Aliases: map[string]string{"database": manifest.HostPostgres}}, []string{"database", "db"}, ""},
		{"elsewhere", "127.0.0.1", port, targets.Container{Aliases: hosts}, nil, ""},
		{"elsewhere, and a name has to lead there", "127.0.0.1", port, targets.Container{Hosts: hosts}, nil, "relay.hosts has db lead to port " + port},
		{"in a network that ends elsewhere", "192.0.2.1", "0", targets.Container{}, nil, "do not end on this machine"},
	} {
		t.Run(c.name, func(t *testing.T) {
			board := wire.New(wire.Options{})
			defer func() { _ = board.Close() }()
			b := &container{network: &engine.Network{GatewayIP: c.gateway}, config: c.role, ipByHostName: map[string]string{}}
			link := faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres}
			addr, err := b.addProxy(board, link, c.port, "127.0.0.1:1", nil)
			if c.refused != "" {
				if err == nil || !strings.Contains(err.Error(), c.refused) {
					t.Errorf("got %v, want %q", err, c.refused)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if host, at, _ := net.SplitHostPort(addr); host != c.gateway || at == port {
				t.Errorf("the proxy listens on %s", addr)
			}
			if known := slices.Sorted(maps.Keys(b.ipByHostName)); !slices.Equal(known, c.known) {
				t.Errorf("known: %v, want %v", known, c.known)
			}
		})
	}
}
