package wire

import (
	"bytes"
	"io"
	"net"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// telling is the simple protocol with a server that tells in a message ">server"
// where to connect next.
type telling struct {
	simple
	addr string
	kept []byte
}

var _ frame.Rewriter = (*telling)(nil)

func (s *telling) SetProxyAddress(addr string) { s.addr = addr }

func (s *telling) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		return p
	}
	s.kept = append(s.kept, p...)
	var out []byte
	for {
		n, err := s.Split(dir, s.kept)
		if err != nil || n == 0 || n > len(s.kept) {
			return out
		}
		f := s.kept[:n:n]
		if string(f[simpleHead:]) == ">server" {
			f = pack(">" + s.addr)
		}
		out = append(out, f...)
		s.kept = s.kept[n:]
	}
}

func (s *telling) Rest(dir frame.Direction) []byte {
	if dir == frame.FromClient {
		return nil
	}
	kept := s.kept
	s.kept = nil
	return kept
}

func tell() frame.Conversation { return new(telling) }

// TestRewrite: a client is told the proxy's address, and what is observed and held is
// what the client gets.
func TestRewrite(t *testing.T) {
	s := serve(t)
	tr := newTrial(t)
	addr, err := tr.Link(relay0, s.listener.Addr().String(), tell)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, addr)
	c.send("select|push=other|push=server", "update")
	c.want(">other", ">"+addr, "+", "+")
	tr.wantRecord(
		"relay.0/postgres 1 open",
		"relay.0/postgres 1 request select #1", "relay.0/postgres 1 request update #1",
		"relay.0/postgres 1 push other #1", "relay.0/postgres 1 push "+addr+" #1",
		"relay.0/postgres 1 reply select #1", "relay.0/postgres 1 reply update #1",
	)
}

// TestRewriteRest: what the codec kept back when the server ended is not lost.
func TestRewriteRest(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	sent := append(pack(">server"), pack("+never whole")[:simpleHead+3]...)
	served := make(chan error, 1)
	go func() {
		c, err := l.Accept()
		if err == nil {
			_, err = c.Write(sent)
			c.Close()
		}
		served <- err
	}()
	addr, err := newTrial(t).Link(relay0, l.Addr().String(), tell)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, addr)
	got, err := io.ReadAll(c.r)
	want := append(pack(">"+addr), sent[len(pack(">server")):]...)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if err := <-served; err != nil {
		t.Error(err)
	}
}
