package wire

import (
	"bytes"
	"io"
	"net"
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/tlsend"
)

// This file has what differs if the proxies offer TLS. To a fault, the handshake belongs to opening the connection, as that
// of TCP does: it is no exchange, and only an outage breaks it.

// OfferTLS returns the plain text of a client whose link is not known yet. The host is what the client has dialed. The caller
// must close the result, or pass it to [Entrance.Admit]. The Board must have [Options.IssueCertificate].
func (b *Board) OfferTLS(client *net.TCPConn, host string) *tlsend.Conn {
	plain := tlsend.New(client, host, b.options.IssueCertificate, &b.tlsArrivalCount)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.arrivalCount++
	b.clientsWithoutLink = append(slices.DeleteFunc(b.clientsWithoutLink, (*tlsend.Conn).HasEnded), plain)
	return plain
}

// tlsEnd returns nil unless the client is offered TLS.
func (c *conn) tlsEnd() *tlsend.Conn {
	plain, _ := c.handed.client.(*tlsend.Conn)
	return plain
}

// failHandshake ends a new connection as a load balancer without a backend does. Clients raise a TLS error for that, which
// many senders do not retry. A plain close would race with the handshake.
func (c *conn) failHandshake() {
	if plain := c.tlsEnd(); plain != nil {
		_ = plain.Socket().CloseWrite() // the client may have gone
	}
}

// clientStreams returns the client's side of a handed connection, from which firstBytes have been read already.
func (c *conn) clientStreams(firstBytes []byte) (io.Reader, io.WriteCloser) {
	plain := c.tlsEnd()
	if plain == nil {
		return io.MultiReader(bytes.NewReader(firstBytes), c.handed.client), c.handed.client
	}
	var upgrade frame.Upgrade = frame.DirectTLS{}
	if upgrader, ok := c.codec.(frame.Upgrader); ok {
		upgrade = upgrader.OfferTLS()
	}
	plain.Rewind(firstBytes, upgrade)
	return plain, tlsClientWriter{plain, c}
}

// isBehind reports whether the client waits for the harness to decrypt or to answer its bytes.
func isBehind(plain *tlsend.Conn) bool { return plain.IsBehind(countBytesOn(plain.Socket()).received) }

// hasTLSBytesInTransit follows the client's bytes in the order in which they move, so that it cannot miss them.
func (c *conn) hasTLSBytesInTransit(plain *tlsend.Conn) bool {
	if isBehind(plain) {
		return true
	}
	read, written := plain.PlainBytes()
	return read > c.clientBytes.received || written < c.clientBytes.sent
}

// tlsClientWriter sends TLS's closing notice only if the server itself has closed the connection. Clients tell that from a
// cut, and raise other errors.
type tlsClientWriter struct {
	*tlsend.Conn
	of *conn
}

func (w tlsClientWriter) Close() error {
	c := w.of
	c.board.mu.Lock()
	isOrderly := c.toClient.senderClosed && !c.isBroken
	c.board.mu.Unlock()
	if isOrderly {
		_ = w.CloseWrite() // the client may have gone
	}
	return w.Conn.Close()
}
