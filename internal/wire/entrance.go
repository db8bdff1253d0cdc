package wire

import (
	"fmt"
	"io"
	"net"

	"github.com/Shopify/toxiproxy/v2/stream"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/tlsend"
)

// Entrance is a proxy without a listener. It serves an instance whose connections are accepted elsewhere, such as in its
// network namespace. The proxy gets the instance's own sockets, so every fault acts on them as it does behind a listener.
type Entrance struct {
	link   *link
	dialed string
}

// NewEntrance adds a link to the Board. The parameter addr is the host:port at which the instance reaches the proxy.
func (b *Board) NewEntrance(name faults.Link, addr, upstream string, protocol Protocol) (Entrance, error) {
	l, err := b.addLink(name, addr, upstream, protocol)
	return Entrance{link: l}, err
}

// Replace leads the later connections to another kind of server.
func (e Entrance) Replace(upstream string, protocol Protocol) {
	e.link.board.mu.Lock()
	defer e.link.board.mu.Unlock()
	e.link.upstream, e.link.newCodec = upstream, protocol
}

// IsInUse reports whether a client is connected.
func (e Entrance) IsInUse() bool {
	e.link.board.mu.Lock()
	defer e.link.board.mu.Unlock()
	return len(e.link.liveConns()) > 0
}

// Remove frees the link's name. The entrance must not be in use, and must get no further client.
func (e Entrance) Remove() {
	e.link.board.mu.Lock()
	defer e.link.board.mu.Unlock()
	e.link.board.network.remove(e.link)
}

// handedConn holds the two ends of a connection.
type handedConn struct {
	client       net.Conn
	server       io.ReadWriteCloser
	serverSocket *net.TCPConn // nil for a connection of [Entrance.Join]
	dialed       string       // that of [Entrance.DialedAt]
}

func (h handedConn) close() { _, _ = h.client.Close(), h.server.Close() }

// socket returns nil for a connection of [Entrance.Join].
func (h handedConn) socket() *net.TCPConn {
	if plain, ok := h.client.(*tlsend.Conn); ok {
		return plain.Socket()
	}
	socket, _ := h.client.(*net.TCPConn)
	return socket
}

// Admit connects a client to the server, and closes it in the end. The parameter firstBytes holds what has been read from
// the client already. If wrap is not nil, the proxy talks to the server through its result.
func (e Entrance) Admit(client net.Conn, firstBytes []byte, wrap func(server net.Conn) io.ReadWriteCloser) {
	l, b := e.link, e.link.board
	if socket, isBare := client.(*net.TCPConn); isBare && b.options.IssueCertificate != nil {
		client = b.OfferTLS(socket, "")
	}
	b.mu.Lock()
	upstream := l.awaitUpstream()
	b.mu.Unlock()
	socket, err := net.Dial("tcp", upstream)
	if err != nil {
		_ = client.Close() // as Toxiproxy does while the server is down
		return
	}
	var server io.ReadWriteCloser = socket
	if wrap != nil {
		server = wrap(socket)
	}
	l.startHandedConn(&handedConn{client, server, socket.(*net.TCPConn), e.dialed}, firstBytes, upstream)
}

// Join puts the proxy between two ends that the harness itself holds, and closes both in the end. The link's codec must
// be a [frame.Heartbeater], because such a connection has no socket that could be made silent.
func (e Entrance) Join(client, server net.Conn) {
	e.link.startHandedConn(&handedConn{client: client, server: server}, nil, "")
}

func (l *link) startHandedConn(handed *handedConn, firstBytes []byte, upstream string) {
	b, server := l.board, handed.server
	b.setupMu.Lock() // the two directions of a connection must start one after the other, and not during Close
	defer b.setupMu.Unlock()
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		handed.close()
		return
	}
	l.proxy.Upstream = upstream
	fromClient, toClient := l.accept(handed).clientStreams(firstBytes)
	b.mu.Unlock()
	name := fmt.Sprintf("%p", handed)
	l.proxy.Toxics.StartLink(b.toxiproxyServer, name+"upstream", fromClient, server, stream.Upstream)
	l.proxy.Toxics.StartLink(b.toxiproxyServer, name+"downstream", server, toClient, stream.Downstream)
}
