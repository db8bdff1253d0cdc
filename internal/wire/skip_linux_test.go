package wire

import (
	"net"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// The client has written its request and sleeps, but the proxy has not got round to it.
func TestARequestThatTheProxyHasNotReadKeepsTheClockReal(t *testing.T) {
	s, mayRead := serve(t), make(chan struct{}, 1)
	board := New(Options{ClientDelay: func() time.Duration { <-mayRead; return 0 }})
	t.Cleanup(func() { close(mayRead); board.Close() })
	newCodec := func() frame.Conversation { return new(simple) }
	listenerAddr, err := board.Link(relay0, s.listener.Addr().String(), newCodec)
	if err != nil {
		t.Fatal(err)
	}
	for _, addr := range []string{listenerAddr, admitOne(t, board, s, newCodec)} {
		c := dial(t, addr)
		mayRead <- struct{}{}
		c.ask("hello")
		awaitRoom(t, board)
		if c.send("claim"); board.SkipRoom(everyInstance).Now != 0 {
			t.Error("the clock may skip although a request waits for the proxy")
		}
		mayRead <- struct{}{}
		c.want("+")
	}
}

// The kernel has completed the connect, and the client sleeps, but the proxy has no connection to the server yet.
func TestAConnectionThatTheProxyHasNotTakenKeepsTheClockReal(t *testing.T) {
	s, tr := serve(t), newTrial(t)
	upstream := s.listener.Addr().String()
	addr, err := tr.Link(relay0, upstream, func() frame.Conversation { return new(simple) })
	if err != nil {
		t.Fatal(err)
	}
	redirection := tr.BeginRedirection(upstream)
	c := dial(t, addr)
	if tr.SkipRoom(everyInstance).Now != 0 {
		t.Error("the clock may skip although a new connection waits for the proxy")
	}
	redirection.Finish(upstream)
	c.ask("hello")
	awaitRoom(t, tr.Board)
}

// admitOne returns an address whose first connection goes through an [Entrance].
func admitOne(t *testing.T, board *Board, s *server, protocol Protocol) (addr string) {
	t.Helper()
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	entrance, err := board.NewEntrance(relay1, listener.Addr().String(), s.listener.Addr().String(), protocol)
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		if client, err := listener.AcceptTCP(); err == nil {
			entrance.Admit(client, nil, nil)
		}
	}()
	return listener.Addr().String()
}
