package wire

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/authority"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// offerTLS must come before the trial's first link. It returns the settings of a client that trusts the proxies.
func (tr *trial) offerTLS() *tls.Config {
	a, err := authority.New()
	if err != nil {
		tr.t.Fatal(err)
	}
	tr.options.IssueCertificate = a.Issue
	config := &tls.Config{ServerName: "api.example.com", RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(a.Files()[authority.PEMFile]))
	return config
}

func (c *client) inTLS(config *tls.Config) *client {
	encrypted := tls.Client(c.c, config)
	return &client{t: c.t, c: encrypted, r: bufio.NewReader(encrypted)}
}

// playFault returns what the server and the client have got of a long request that meets the fault.
func playFault(t *testing.T, do faults.Kind, moment string, usesTLS bool) (requestsAtFaultAndEnd [2]int, reply string) {
	s, tr := serve(t), newTrial(t, faults.Fault{Do: do, At: point(t, `relay.0/broker "publish" #2 `+moment)})
	secure := func(c *client) *client { return c }
	if usesTLS {
		config := tr.offerTLS()
		secure = func(c *client) *client { return c.inTLS(config) }
	}
	c := secure(dial(t, tr.link(broker, s)))
	c.ask("publish|first")
	c.send("publish|" + strings.Repeat("x", 100_000))
	if tr.wait(); do == faults.Kill {
		tr.CloseKilledInstanceConns(broker.Instance, false)
	}
	atFault := len(s.texts())
	tr.Heal(0)
	reply, _ = receive(c.r)
	c.c.Close()
	return [2]int{atFault, len(s.closed())}, reply
}

func TestAFaultHasTheSameEffectThroughTLS(t *testing.T) {
	for _, do := range []faults.Kind{faults.Cut, faults.Kill, faults.Hang} {
		for _, moment := range []string{"before", "unanswered", "after"} {
			wantCount, wantReply := playFault(t, do, moment, false)
			if count, reply := playFault(t, do, moment, true); count != wantCount || reply != wantReply {
				t.Errorf("%s %s: %v and the reply %q, but %v and %q in plain text", do, moment, count, reply, wantCount, wantReply)
			}
		}
	}
}

func TestASilenceReachesTheSocketBelowTLS(t *testing.T) {
	tr := newTrial(t, faults.Fault{Do: faults.Silence, At: point(t, `relay.0/broker "publish" #1 before`)})
	config := tr.offerTLS()
	addr := tr.link(broker, serve(t))
	socket := dial(t, addr)
	c := socket.inTLS(config)
	c.send("publish|lost")
	tr.wait()
	dial(t, addr).ask("publish|plain text works beside TLS")
	if err := socket.c.(*net.TCPConn).SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 1}); err != nil {
		t.Fatal(err)
	}
	if _, err := receive(c.r); !errors.Is(err, syscall.ETIMEDOUT) {
		t.Errorf("the client read %v, want its keepalives to run out", err)
	}
}

func TestOnlyAServerEndsTLSInGoodOrder(t *testing.T) {
	for _, isCut := range []bool{true, false} {
		s, tr := serve(t), newTrial(t, faults.Fault{Do: faults.Cut, At: point(t, `relay.0/broker "publish" #2 before`)})
		config := tr.offerTLS()
		socket := dial(t, tr.link(broker, s))
		c := socket.inTLS(config)
		if c.ask("publish"); isCut {
			c.send("publish")
		} else {
			s.change(func() { s.all[0].Close() })
		}
		if notice, err := io.ReadAll(socket.c); err != nil || (len(notice) == 0) != isCut {
			t.Errorf("cut: %v; the socket got %q, %v", isCut, notice, err)
		}
	}
}

func TestTheClockWaitsForAHandshake(t *testing.T) {
	tr := newTrial(t)
	config := tr.offerTLS()
	issue, room := tr.options.IssueCertificate, make(chan time.Duration, 1)
	tr.options.IssueCertificate = func(hosts ...string) (*tls.Certificate, error) {
		room <- tr.SkipRoom(everyInstance).Now
		return issue(hosts...)
	}
	dial(t, tr.link(broker, serve(t))).inTLS(config).ask("publish")
	if step := <-room; step != 0 {
		t.Errorf("the clock could skip %v while the client waited for the certificate", step)
	}
	awaitRoom(t, tr.Board)
}

func TestARefusedCertificateIsTheReasonForTheClose(t *testing.T) {
	tr, reasons := newTrial(t), make(chan string, 1)
	tr.options.OnObservation = func(o Observation) {
		if o.Kind == Close {
			reasons <- o.Event.Error
		}
	}
	config := tr.offerTLS()
	addr := tr.link(broker, serve(t))
	for want, roots := range map[string]*x509.CertPool{"": config.RootCAs, frame.CertificateRefused: x509.NewCertPool()} {
		c := dial(t, addr).inTLS(&tls.Config{ServerName: config.ServerName, RootCAs: roots})
		c.c.Write(pack("!publish"))
		if c.c.Close(); <-reasons != want {
			t.Errorf("the reason is not %q", want)
		}
	}
}

// heldWrites keeps back what is written, once it is told to.
type heldWrites struct {
	net.Conn
	isHolding bool
	writes    [][]byte
}

func (h *heldWrites) Write(p []byte) (int, error) {
	if !h.isHolding {
		return h.Conn.Write(p)
	}
	h.writes = append(h.writes, bytes.Clone(p))
	return len(p), nil
}

func TestMessagesThatArriveTogetherKnowTheirOwnRecords(t *testing.T) {
	tr, sent := newTrial(t), make(chan Sent, 3)
	config := tr.offerTLS()
	tr.options.OnSent = func(s Sent) { sent <- s }
	socket := &heldWrites{Conn: dial(t, tr.link(broker, serve(t))).c}
	c := (&client{t: t, c: socket}).inTLS(config)
	c.ask("connect")
	<-sent
	socket.isHolding = true
	c.send("publish")
	c.send("publish")
	socket.Conn.Write(slices.Concat(socket.writes...))
	for i, write := range socket.writes {
		if tail := (<-sent).EncryptedTail; len(tail) == 0 || !bytes.HasSuffix(write, tail) {
			t.Errorf("message %d has the tail %x, and was written as %x", i, tail, write)
		}
	}
}
