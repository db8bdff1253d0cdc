// Package natsbroker gives a job a NATS server with JetStream, a stream for each trial, and that stream's log. A
// managed server is the harness's own binary in a child process, or a container.
package natsbroker

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/natswire"
)

// NATS is the job's broker, a NATS server with JetStream.
type NATS struct {
	broker.Base
	serverURL *url.URL // with credentials
	// systemAccountLogin holds the credentials for the system account of a managed server.
	systemAccountLogin *url.Userinfo

	mu                sync.Mutex
	conn              *nats.Conn
	jetStream         jetstream.JetStream
	systemAccountConn *nats.Conn // nil for an external server
}

// Start starts a server or connects to an external one. Cancelling the context after Start has returned does not
// stop the server. The caller must close the broker.
func Start(ctx context.Context, o server.Options) (*NATS, error) {
	n := &NATS{Base: broker.NewBase(brokers.NATS, o)}
	var err error
	switch {
	case o.ExternalURL != "":
		err = n.useExternalServer(o.ExternalURL)
	case o.Engine != nil:
		err = n.startContainer(ctx, o)
	default:
		err = n.startChild(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	if err := n.connect(ctx); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// useExternalServer parses the URL of an external server and stores its address.
func (n *NATS) useExternalServer(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return fmt.Errorf("read the broker's URL %s: write it as nats://user:password@host:port", server.RedactURL(address))
	}
	u.Host = n.HostPort(u)
	n.serverURL, n.ServerAddr = u, u.Host
	return nil
}

// setManagedServer stores the address and credentials of a server that the harness has just started.
func (n *NATS) setManagedServer(o server.Managed, addr string, c serverConfig) {
	n.Managed, n.ServerAddr, n.systemAccountLogin = o, addr, url.UserPassword(c.SystemUser, c.SystemPassword)
	n.serverURL = &url.URL{Scheme: "nats", User: url.UserPassword(c.User, c.Password), Host: addr}
}

// connect replaces the harness's connections with new ones.
func (n *NATS) connect(ctx context.Context) error {
	conn, err := dial(ctx, n.serverURL)
	// The client library turns to TLS by itself if the server's greeting demands it.
	if server.IsCertificateError(err) || err == nil && conn.TLSRequired() {
		conn.Close()
		return server.TLSRequiredError("the broker", n.Addr(), nil)
	}
	if err != nil {
		return fmt.Errorf("connect to the broker at %s: %w", n.Addr(), err)
	}
	js, err := jetstream.New(conn)
	if err != nil {
		conn.Close()
		return fmt.Errorf("use JetStream of the broker at %s: %w", n.Addr(), err)
	}
	if _, err := js.AccountInfo(ctx); err != nil {
		conn.Close()
		return fmt.Errorf("the broker at %s has no JetStream for this user: %w", n.Addr(), err)
	}
	var system *nats.Conn
	if n.IsManaged() {
		address := *n.serverURL
		address.User = n.systemAccountLogin
		if system, err = dial(ctx, &address); err != nil {
			conn.Close()
			return fmt.Errorf("connect to the broker's system account at %s: %w", n.Addr(), err)
		}
	}
	n.disconnect()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conn, n.jetStream, n.systemAccountConn = conn, js, system
	n.ServerVersion = conn.ConnectedServerVersion()
	return nil
}

func dial(ctx context.Context, address *url.URL) (*nats.Conn, error) {
	options := []nats.Option{nats.Name(server.ClientName), nats.MaxReconnects(-1), nats.ReconnectWait(20 * time.Millisecond)}
	if deadline, ok := ctx.Deadline(); ok {
		options = append(options, nats.Timeout(max(time.Until(deadline), time.Millisecond)))
	}
	return nats.Connect(address.String(), options...)
}

func (n *NATS) disconnect() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range []*nats.Conn{n.conn, n.systemAccountConn} {
		if conn != nil {
			conn.Close()
		}
	}
	n.conn, n.jetStream, n.systemAccountConn = nil, nil, nil
}

func (n *NATS) currentConnections() (conn *nats.Conn, js jetstream.JetStream, system *nats.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conn, n.jetStream, n.systemAccountConn
}

// Codec implements [broker.Broker]. On a managed server, the decoder adds the credentials for clients that send
// none.
func (n *NATS) Codec() func() frame.Conversation {
	if !n.IsManaged() {
		return func() frame.Conversation { return natswire.New() }
	}
	login := broker.AddressOf(n.serverURL)
	return func() frame.Conversation { return natswire.NewCredentialInjector(login.User, login.Password) }
}

// URL implements [broker.Broker].
func (n *NATS) URL() string { return n.serverURL.String() }

// Restart restarts the server and reconnects the harness's clients.
func (n *NATS) Restart(ctx context.Context) error {
	if err := n.Handle.Restart(ctx); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return n.connect(ctx)
}

// Close closes the harness's connections. It also stops a managed server.
func (n *NATS) Close() error {
	n.disconnect()
	return n.Stop()
}
