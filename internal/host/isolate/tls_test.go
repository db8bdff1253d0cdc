package isolate

import (
	"io"
	"net"
	"slices"
	"testing"
)

// watchedTLSClient calls onWait where a real client would keep the router waiting.
type watchedTLSClient struct {
	*net.TCPConn
	onWait func()
}

func (c watchedTLSClient) Read([]byte) (int, error) { return 0, c.ExpectTLS() }

func (c watchedTLSClient) ExpectTLS() error {
	c.onWait()
	return io.EOF
}

func (watchedTLSClient) Failure() string { return "" }

func TestAClientThatIsOfferedTLSIsWorkOnlyWhileItWaitsForTheRouter(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, isKnownByAddress := range []bool{true, false} {
		socket, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		r, hadWork := &router{ctx: t.Context()}, !isKnownByAddress
		look := func() { hadWork = r.backlog.HasWork() }
		r.routes.OfferTLS = func(client *net.TCPConn, _ string) TLSClient { return watchedTLSClient{client, look} }
		if isKnownByAddress {
			r.routes.Destinations = []Destination{{UsualAddr: socket.LocalAddr().String(), HandOver: func(net.Conn) { look() }}}
		}
		r.route(socket.(*net.TCPConn), localAddrOf(socket.(*net.TCPConn)), r.backlog.Begin())
		_ = socket.Close()
		if hadWork != isKnownByAddress {
			t.Errorf("the address names the server: %v; the client counted as work: %v", isKnownByAddress, hadWork)
		}
	}
}

func TestTheWaitForAHandshakeBeforeAGreetingIsNoWork(t *testing.T) {
	const smtpsPort = 465
	r := &router{ctx: t.Context()}
	var hadWork []bool
	look := func() { hadWork = append(hadWork, r.backlog.HasWork()) }
	r.routes.OfferTLS = func(client *net.TCPConn, _ string) TLSClient {
		look()
		return watchedTLSClient{client, look}
	}
	r.plainTextOf(&net.TCPConn{}, Attempt{Port: smtpsPort}, r.backlog.Begin())
	if want := []bool{true, false}; !slices.Equal(hadWork, want) {
		t.Errorf("before and during the handshake, the client counted as work: %v, want %v", hadWork, want)
	}
}
