package smtpbroker

import (
	"errors"
	"io"
	"net/textproto"
	"strings"
	"testing"
	"testing/iotest"

	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func start(t *testing.T) (*Server, broker.Stream) {
	t.Helper()
	s, err := Start(t.Context(), server.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	stream, _ := s.NewStream(t.Context(), broker.Layout{})
	return s, stream
}

type client struct {
	*textproto.Conn
	t *testing.T
}

func dial(t *testing.T, addr string) client {
	t.Helper()
	conn, err := textproto.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	c := client{conn, t}
	c.expect(220, "")
	if offers := c.expect(250, "EHLO a\r\n"); strings.Contains(offers, "CHUNKING") || strings.Contains(offers, "STARTTLS") {
		t.Fatalf("the server offers what the proxies cannot read: %s", offers)
	}
	return c
}

func (c client) expect(code int, sent string) string {
	c.t.Helper()
	_, _ = c.W.WriteString(sent)
	_ = c.W.Flush()
	_, text, err := c.ReadResponse(code)
	if err != nil {
		c.t.Fatalf("after %q: %v", sent, err)
	}
	return text
}

func (c client) beginMail() {
	c.t.Helper()
	c.expect(250, "MAIL FROM:<shop@example.com>\r\n")
	c.expect(250, "RCPT TO:<ann@example.com>\r\n")
	c.expect(354, "DATA\r\n")
}

func (c client) send(code int, text string) {
	c.t.Helper()
	c.beginMail()
	c.expect(code, "Subject: a\r\n\r\n"+text+"\r\n.\r\n")
}

func wantLog(t *testing.T, stream broker.Stream, want string) {
	t.Helper()
	log, _ := stream.Log(t.Context(), 0)
	var texts []string
	for _, m := range log.Messages {
		texts = append(texts, m.Topic+" "+string(m.Data))
	}
	if got := strings.Join(texts, ", "); got != want {
		t.Errorf("the log has %q, want %q", got, want)
	}
}

func TestARefusedMailIsNoDelivery(t *testing.T) {
	s, stream := start(t)
	proxy, err := wiretest.StartProxy(brokers.SMTP, s.Addr(), s.Codec(), "#2 before, with 451", "#5 before, with 421")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	c := dial(t, proxy.Addr)
	c.send(250, "one")
	c.send(451, "two")
	c.send(554, wiretest.Poison)
	c.send(250, "three")
	c.send(421, "four")
	if _, err := c.ReadLine(); !errors.Is(err, io.EOF) {
		t.Errorf("the connection is open after 421: %v", err)
	}
	if got := proxy.Outcomes(); got != "ok 451 554 ok 421" {
		t.Errorf("the proxy saw %s", got)
	}
	wantLog(t, stream, "ann@example.com one, ann@example.com three")
}

func TestAMailThatBreaksOffIsNoDelivery(t *testing.T) {
	stream := &Stream{}
	if err := (&session{stream: stream}).Data(io.MultiReader(strings.NewReader("\r\ntext\r\n"), iotest.ErrReader(io.ErrUnexpectedEOF))); err == nil {
		t.Error("the mail was accepted")
	}
	wantLog(t, stream, "")
}

func TestALateMailStaysInItsTrial(t *testing.T) {
	s, first := start(t)
	late := dial(t, s.Addr())
	_ = first.Drop(t.Context())
	dial(t, s.Addr()).send(250, "between")
	second, _ := s.NewStream(t.Context(), broker.Layout{})
	late.send(250, "late")
	dial(t, s.Addr()).send(250, "new")
	wantLog(t, second, "ann@example.com new")
}

func TestAnyLoginIsAccepted(t *testing.T) {
	s, _ := start(t)
	for _, lines := range [][]string{{"AUTH PLAIN AGEAYg=="}, {"AUTH PLAIN", "AGEAYg=="}, {"AUTH LOGIN", "YQ==", "Yg=="}, {"AUTH LOGIN YQ==", ""}} {
		c := dial(t, s.Addr())
		for _, line := range lines[:len(lines)-1] {
			c.expect(334, line+"\r\n")
		}
		c.expect(235, lines[len(lines)-1]+"\r\n")
	}
}
