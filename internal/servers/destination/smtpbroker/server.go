// Package smtpbroker gives a job a mail server in place of a broker. The server runs in the harness's own process, and
// passes no mail on. Its log holds the mails that it has accepted, in the order in which their data was complete.
package smtpbroker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"sync/atomic"

	"github.com/emersion/go-smtp"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/smtpwire"
)

const (
	// defaultRecipient is the topic that a target is given.
	defaultRecipient = "customer@example.com"
	// maxMailBytes limits one mail, because the log is kept in memory.
	maxMailBytes = 32 << 20
)

// Server is the job's destination.
type Server struct {
	broker.Base
	// current is the stream that gets the new connections. It is nil between two trials.
	current atomic.Pointer[Stream]
}

// Start opens the server on a loopback port. The caller must close it.
func Start(ctx context.Context, o server.Options) (*Server, error) {
	socket, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("open the mail server: %w", err)
	}
	s := &Server{Base: broker.NewBase(brokers.SMTP, o)}
	library := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		return &session{stream: c.Conn().(*conn).stream}, nil
	}))
	library.Domain, library.AllowInsecureAuth, library.EnableSMTPUTF8, library.EnableDSN = "localhost", true, true, true
	library.MaxMessageBytes, library.MaxLineLength = maxMailBytes, maxMailBytes
	library.ErrorLog = log.New(io.Discard, "", 0) // faults break connections all the time
	hasEnded := make(chan struct{})
	go func() {
		defer close(hasEnded)
		_ = library.Serve(listener{socket, s}) // Serve ends when the socket is closed
	}()
	stop := func() error {
		err := socket.Close() // the library would not close a socket that Serve has yet to register
		<-hasEnded
		if closed := library.Close(); !errors.Is(closed, net.ErrClosed) {
			return errors.Join(err, closed)
		}
		return err
	}
	s.ServerAddr, s.ServerVersion, s.Managed = socket.Addr().String(), "(RFC 5321)", broker.InProcess{Stop: stop}
	return s, nil
}

// listener gives each connection the stream of its trial, so that a late mail of one trial cannot reach the log of the next.
type listener struct {
	net.Listener
	server *Server
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{c, cmp.Or(l.server.current.Load(), &Stream{})}, nil
}

type conn struct {
	net.Conn
	stream *Stream
}

// Write makes up for two settings that the library lacks. The library writes each line of a reply by itself.
func (c *conn) Write(line []byte) (int, error) {
	if string(line) == "250-CHUNKING\r\n" { // every mail is to come by DATA, which the proxies can read
		return len(line), nil
	}
	n, err := c.Conn.Write(line)
	if bytes.HasPrefix(line, []byte(brokers.SMTPClosing+" ")) {
		return n, errors.Join(err, c.Close())
	}
	return n, err
}

// Codec implements [broker.Broker].
func (s *Server) Codec() func() frame.Conversation {
	return func() frame.Conversation { return smtpwire.New() }
}

// URL returns the server's URL without a proxy: smtp://host:port.
func (s *Server) URL() string { return "smtp://" + s.Addr() }

// Close closes the server and its connections.
func (s *Server) Close() error { return s.Stop() }

// Stream holds the mails that the server has accepted in one trial.
type Stream struct {
	broker.Names
	broker.AcceptedLog
	server *Server
}

// NewStream returns an empty log, which gets the mails of all connections from now on.
func (s *Server) NewStream(context.Context, broker.Layout) (broker.Stream, error) {
	stream := &Stream{Names: broker.Names{defaultRecipient, "*"}, server: s}
	s.current.Store(stream)
	return stream, nil
}

// Address implements [broker.Stream]. The URL has no login, because the server needs none and takes any.
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: "smtp://" + cmp.Or(addr, s.server.Addr())}
}

// Drop implements [broker.Stream].
func (s *Stream) Drop(context.Context) error {
	s.server.current.CompareAndSwap(s, nil)
	return nil
}
