package isolate

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// findNoClient acts as a kernel that does not show what a client does.
func findNoClient(_, _ int) *proc.Client { return &proc.Client{} }

// attemptsAfter returns what the router has made of a client that has dialed this port of localhost, and has sent these bytes.
func attemptsAfter(t *testing.T, routes Routes, port int, sent string) []Attempt {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Write([]byte(sent)); err != nil {
		t.Fatal(err)
	}
	socket, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	routes.DialApp = func(context.Context) (net.Conn, error) { return nil, net.ErrClosed }
	routes.HandOver = func(Attempt, net.Conn, []byte, *Answers) {}
	r := &router{ctx: t.Context(), findClient: findNoClient}
	r.current.Store(&routes)
	r.route(socket.(*net.TCPConn), netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(port)), r.backlog.Begin())
	return r.attemptsSince(time.Time{})
}

func TestTheAppsPortCountsForMoreThanTheUsualPortsOfServers(t *testing.T) {
	const request, appPort = "POST /orders HTTP/1.1\r\n\r\n", 8080
	for _, server := range []Attempt{
		{Host: "localhost", Port: 3306, Protocol: ProtocolMySQL, LedTo: LedToDatabase},
		{Host: "localhost", Port: 14222, Protocol: "nats", LedTo: LedToBroker},
		{Host: "localhost", Port: 2525, Protocol: "smtp"},
	} {
		routes := Routes{Database: ProtocolMySQL, Broker: "nats", AppPorts: []int{appPort}}
		if got := attemptsAfter(t, routes, server.Port, ""); !slices.Equal(got, []Attempt{server}) {
			t.Errorf("a silent client beside the app's port has made %+v, want %+v", got, server)
		}
		routes.AppPorts = []int{server.Port}
		want := Attempt{Host: server.Host, Port: server.Port, Protocol: ProtocolHTTP, LedTo: LedToApp}
		if got := attemptsAfter(t, routes, server.Port, request); !slices.Equal(got, []Attempt{want}) {
			t.Errorf("a request at the app's port has made %+v, want %+v", got, want)
		}
	}
}
