// Package testservers gives a test command databases and brokers of its own, and watches what it commits. Tests that run the service's
// code in their own process expect to be alone there: the real relay would take their rows, and a real consumer their messages.
package testservers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Servers starts each server when the command first dials it. It is safe for concurrent use.
type Servers struct {
	stack     *stack.Stack
	target    manifest.Target
	databases *ownDatabases
	traffic   traffic

	isUsed, isClosed, hasDroppedShared, hasDialedMappedPort atomic.Bool
	restartCount                                            atomic.Int32

	mu           sync.Mutex
	brokerByKind map[brokers.Kind]*ownBroker
}

type ownBroker struct {
	broker.Broker
	newCodec func() frame.Conversation
	// logIn may be nil.
	logIn func(net.Conn) io.ReadWriteCloser
}

// New returns servers whose databases begin with the tables of the trial's, unless they are to be empty. The caller must close them.
func New(s *stack.Stack, db database.Database, t manifest.Target, kind manifest.TestServers) *Servers {
	return &Servers{
		stack: s, target: t, databases: newOwnDatabases(s.Database, db, kind == manifest.EmptyServers), brokerByKind: map[brokers.Kind]*ownBroker{},
		traffic: traffic{now: db.Now, insertsByTap: map[*tap][]string{}},
	}
}

// IsUsed reports whether the command has dialed any of the servers.
func (s *Servers) IsUsed() bool { return s.isUsed.Load() }

// firstMappedPort is the lowest of those that an engine chooses for a container.
const firstMappedPort = 32768

// MayReplaceContainer reports whether the command has dialed a database at such a port as Testcontainers gets.
func (s *Servers) MayReplaceContainer() bool { return s.hasDialedMappedPort.Load() }

// Dial takes an attempt for which [isolate.IsToStore] is true.
func (s *Servers) Dial(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if s.isClosed.Load() {
		return nil, net.ErrClosed
	}
	s.isUsed.Store(true)
	if a.IsToDatabase() {
		s.hasDialedMappedPort.CompareAndSwap(false, a.Port >= firstMappedPort)
		return s.dialDatabase(ctx, a)
	}
	b, err := s.brokerFor(ctx, brokers.Kind(a.Protocol))
	if err != nil {
		return nil, err
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", b.Addr())
	if err != nil {
		return nil, err
	}
	var server io.ReadWriteCloser = socket
	if b.logIn != nil {
		server = b.logIn(socket)
	}
	return &conn{Conn: socket, server: server, writer: server, tap: s.traffic.tapBroker(b.newCodec(), a.ClientPort)}, nil
}

func (s *Servers) dialDatabase(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	d := s.stack.Database.Descriptor()
	if a.Protocol != isolate.Protocol(d.Dialect) {
		return nil, fmt.Errorf("the service has no %s", a.Protocol.DisplayName())
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", s.stack.Database.Addr())
	if err != nil {
		return nil, err
	}
	session, account := &session{databases: s.databases, port: a.Port}, login.Account{}
	account.User, account.Password = s.stack.Database.Credentials()
	handshake := login.Postgres(account, func(user, name string) login.Session { return session.logIn(ctx, user, name) })
	if d.Dialect == databases.MySQLDialect {
		handshake = login.MySQLWithoutAliases(account, func(name string) string { return session.logIn(ctx, "", name).Database })
	}
	server := handshake.Wrap(socket)
	watched := login.WatchStatements(server, d.Dialect, func(sql string) { session.prepareFor(ctx, sql) })
	tap, endTransaction := s.traffic.tapDatabase(engines.Of(d.Kind).NewCodec(""), a.ClientPort)
	return &conn{Conn: socket, server: server, writer: watched, tap: tap, onClose: sync.OnceFunc(func() {
		session.end()
		endTransaction()
	})}, nil
}

// brokerFor gives the service's kind of broker the service's topics, which the tests may expect to exist.
func (s *Servers) brokerFor(ctx context.Context, kind brokers.Kind) (*ownBroker, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.brokerByKind[kind]; known != nil {
		return known, nil
	}
	started, err := s.stack.StartBrokerForTests(ctx, kind)
	if err != nil {
		return nil, s.databases.noteFailure(fmt.Errorf("start %s for the tests: %w", brokers.Of(kind).DisplayName, err))
	}
	var layout broker.Layout
	if brokers.Kind(s.target.Broker.Kind) == kind {
		layout = target.BrokerLayout(s.target)
	}
	stream, err := started.NewStream(ctx, layout)
	if err != nil {
		return nil, s.databases.noteFailure(errors.Join(err, started.Close()))
	}
	a := stream.Address(started.Addr())
	s.brokerByKind[kind] = &ownBroker{started, started.Codec(), target.BrokerLogin(kind, manifest.BrokerAddress{URL: a.URL, User: a.User, Password: a.Password})}
	return s.brokerByKind[kind], nil
}

// Seen is what the command has done on its servers.
type Seen struct {
	Logs []transaction.Log
	Sent []transaction.Sent
	// RolledBackTables has those in which a rollback has undone an insert.
	RolledBackTables []string
	// LockedTables has the bare names of those into which a transaction has inserted while it held a lock that no log shows.
	LockedTables []string
	// Failure is the first reason for which the command has lacked a server, or a log may lack commits. It may be nil.
	Failure error
}

// Seen returns what has happened so far.
func (s *Servers) Seen(ctx context.Context) Seen {
	seen := s.databases.seen(ctx)
	s.traffic.addTo(&seen)
	return seen
}

// Close removes all that the command has stored. A process that it has left behind gets no further server.
func (s *Servers) Close(ctx context.Context) error {
	s.isClosed.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.databases.dropAll(ctx)
	for _, b := range s.brokerByKind {
		err = errors.Join(err, b.Close())
	}
	clear(s.brokerByKind)
	return err
}

// conn is a socket whose bytes pass through a login or a watcher.
type conn struct {
	net.Conn
	server io.ReadCloser
	writer io.Writer
	tap    *tap
	// onClose may be nil.
	onClose func()
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.server.Read(p)
	c.tap.read(frame.FromServer, p[:n])
	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	if len(p) == 0 { // a login that greets first would never take it
		return 0, nil
	}
	c.tap.read(frame.FromClient, p)
	return c.writer.Write(p)
}

// CloseWrite lets the server answer what a client has sent before it hung up.
func (c *conn) CloseWrite() error { return c.Conn.(interface{ CloseWrite() error }).CloseWrite() }

func (c *conn) Close() error {
	if c.onClose != nil {
		c.onClose()
	}
	return c.server.Close()
}
