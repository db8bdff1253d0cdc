package broker

import (
	"context"
	"fmt"
	"net/url"

	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// UnknownVersion is the version of a server that does not report one.
const UnknownVersion = "unknown"

// Base implements the methods of [Broker] that are the same for most brokers.
type Base struct {
	server.Handle
	// ServerAddr is the host:port at which clients reach the server without a proxy.
	ServerAddr    string
	ServerVersion string

	kind brokers.Kind
}

// NewBase returns the Base for a new broker. Call NewBase before you start the broker's server or connect to it.
func NewBase(kind brokers.Kind, o server.Options) Base {
	return Base{Handle: server.Handle{Options: o}, ServerVersion: UnknownVersion, kind: kind}
}

// Descriptor implements [Broker].
func (b *Base) Descriptor() brokers.Descriptor { return brokers.Of(b.kind) }

// Addr implements [Broker].
func (b *Base) Addr() string { return b.ServerAddr }

// Version implements [Broker].
func (b *Base) Version() string { return b.ServerVersion }

// UnproxiedConnections implements [Broker] by listing the sockets of this machine. It does not need the ids of the
// proxied connections.
func (b *Base) UnproxiedConnections(context.Context, []uint64) ([]string, error) {
	if !b.IsManaged() {
		return nil, fmt.Errorf("list the connections of the broker at %s: %w", b.Addr(), server.ErrUnknown)
	}
	return server.UnproxiedConnections(b.Addr(), b.Descriptor().Noun)
}

// ReserveStreamName returns the name for a stream that the caller is about to create. See
// [server.Handle.ReserveResourceName].
func (b *Base) ReserveStreamName(url string) (name string, release func(), err error) {
	return b.ReserveResourceName(CleanupKind(b.kind), url)
}

// CleanupKind returns the name of the cleanup task that drops a stream on this kind of broker. The guard process runs
// that task if the harness is killed.
func CleanupKind(kind brokers.Kind) string { return "drop-stream-" + string(kind) }

// HostPort returns the host and port of a URL, with the broker's default port if the URL has none.
func (b *Base) HostPort(u *url.URL) string {
	if u.Port() == "" {
		return u.Host + ":" + b.Descriptor().DefaultPort
	}
	return u.Host
}

// AddressOf converts a URL with credentials to an [Address].
func AddressOf(u *url.URL) Address {
	password, _ := u.User.Password()
	return Address{URL: u.String(), User: u.User.Username(), Password: password}
}
