package isolate

import (
	"net"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// TLSClient is the plain text of a connection whose client may have begun with a TLS handshake.
type TLSClient interface {
	stream
	// ExpectTLS makes the handshake without waiting for anything behind it.
	ExpectTLS() error
	// Failure says why the client has sent nothing through its TLS, or is "".
	Failure() string
}

// protocolOfSilentTLSClient knows the ports at which a client begins with the handshake, and then waits for the server to speak.
func (r *router) protocolOfSilentTLSClient(port int) (protocol Protocol, isSilent bool) {
	d, isKnown := brokers.Find(func(d brokers.Descriptor) bool { return slices.Contains(d.Opening.GreetsInTLSAtPorts, port) })
	return Protocol(d.Kind), isKnown && r.routes.OfferTLS != nil
}

// plainTextOf returns false if the connection has ended.
func (r *router) plainTextOf(socket *net.TCPConn, a Attempt, task *backlog.Task) (stream, bool) {
	if r.routes.OfferTLS == nil {
		return socket, true
	}
	client := r.routes.OfferTLS(socket, a.Host)
	if _, isSilent := r.protocolOfSilentTLSClient(a.Port); !isSilent {
		return client, true
	}
	task.End() // whoever offers TLS follows a client that speaks first
	if client.ExpectTLS() != nil {
		r.closeUnused(client, a)
		return nil, false
	}
	return client, true
}

// closeUnused closes a connection that has no link to record why its TLS failed.
func (r *router) closeUnused(client stream, a Attempt) {
	if encrypted, ok := client.(TLSClient); ok && encrypted.Failure() != "" {
		r.record(Attempt{Host: a.Host, Port: a.Port, Protocol: ProtocolTLS, TLSFailure: encrypted.Failure()})
	}
	_ = client.Close()
}

// withoutPassingTLSFailures leaves out the failures at an address where another handshake has succeeded. They come from a kill,
// or from a spare connection.
func withoutPassingTLSFailures(attempts []Attempt) []Attempt {
	return slices.DeleteFunc(slices.Clone(attempts), func(a Attempt) bool {
		return a.TLSFailure != "" && slices.ContainsFunc(attempts, func(other Attempt) bool {
			return other.Addr() == a.Addr() && other.Protocol != ProtocolUnknown && other.TLSFailure == ""
		})
	})
}
