package isolate

import (
	"io"
	"net"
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

func (watchedTLSClient) HasUnreadText() bool { return false }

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
		client, err := listener.Accept()
		if err == nil {
			_, err = client.Write([]byte("\x16\x03"))
		}
		if err != nil {
			t.Fatal(err)
		}
		r, hadWork := &router{ctx: t.Context(), findClient: findNoClient}, !isKnownByAddress
		look := func() { hadWork = r.backlog.HasWork() }
		r.current.Store(&Routes{})
		r.routes().OfferTLS = func(client *net.TCPConn, _ string) TLSClient { return watchedTLSClient{client, look} }
		if isKnownByAddress {
			r.routes().Destinations = []Destination{{UsualAddr: socket.LocalAddr().String(), HandOver: func(net.Conn, []byte) { look() }}}
		}
		r.route(socket.(*net.TCPConn), localAddrOf(socket.(*net.TCPConn)), r.backlog.Begin())
		_, _ = socket.Close(), client.Close()
		if hadWork != isKnownByAddress {
			t.Errorf("the address names the server: %v; the client counted as work: %v", isKnownByAddress, hadWork)
		}
	}
}
