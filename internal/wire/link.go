package wire

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/Shopify/toxiproxy/v2/stream"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/tlsend"
)

// Protocol creates the codec for one connection. If a link's Protocol is nil, its proxy forwards the bytes without
// decoding them. A fault can still act on such a link, but must be triggered by a timer or by a request on another
// link.
type Protocol func() frame.Conversation

// instance holds what the proxies know about one process under test. Board.mu guards all its fields.
type instance struct {
	links            []*link
	pendingKillCount int // the number of kill faults that have fired and still wait for a call of [Board.CloseKilledInstanceConns]
	activePauseCount int // the number of pause faults in effect
}

// link holds the proxy and the connections between one instance and one server. Board.mu guards all fields except
// the proxy, which has its own lock.
type link struct {
	board           *Board
	name            faults.Link
	proxy           *toxiproxy.Proxy
	listener        net.Listener // nil for an [Entrance]
	newCodec        Protocol
	upstream        string        // the address to which new connections go
	redirected      chan struct{} // not nil while a [Redirection] holds them
	instance        *instance
	requestCounters linkAndRoleCounters

	conns                     map[*conn]struct{}
	connBeingAccepted         *conn         // a new connection for which Toxiproxy has started only one direction so far
	activeHangCount           int           // the number of hang faults in effect
	pendingCutAndSilenceCount int           // the number of cut and silence faults that have fired but not yet taken full effect
	activeOutageCount         int           // outages in progress, during which new connections are closed
	undecodableConnCount      int           // the number of connections that the codec has failed to decode so far
	isHeldAtRest              bool          // see [Board.HoldLinkAtRest]
	lastingRefusals           []*armedFault // the refusals that have fired and may hit further requests
	backendIDs                []uint64
}

// Link starts the proxy for a link on a free loopback port, and returns the proxy's address. [Board.Close] stops
// the proxy. The parameter upstream is the server's host:port. The proxy opens one connection to the server for
// each client connection.
func (b *Board) Link(name faults.Link, upstream string, protocol Protocol) (addr string, err error) {
	return b.LinkAt(name, "127.0.0.1:0", upstream, protocol)
}

// LinkAt is like [Board.Link], but the proxy listens on the given host:port. Use it for instances that cannot
// reach this machine's loopback address. Port 0 selects a free port.
func (b *Board) LinkAt(name faults.Link, listen, upstream string, protocol Protocol) (addr string, err error) {
	b.setupMu.Lock()
	defer b.setupMu.Unlock()
	l, err := b.addLink(name, listen, upstream, protocol)
	if err != nil {
		return "", err
	}
	if err := l.listen(); err != nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.network.remove(l)
		return "", fmt.Errorf("link %s: start the proxy: %w", name, err)
	}
	return l.proxy.Listen, nil
}

// listen starts the link's proxy. Toxiproxy's own listener keeps its sockets to itself, but TLS, a silence and the clock need them.
func (l *link) listen() (err error) {
	const acceptRetryDelay = 10 * time.Millisecond
	if l.listener, err = l.board.ownBacklog.Listen("tcp", l.proxy.Listen); err != nil {
		return err
	}
	l.proxy.Listen = l.listener.Addr().String()
	l.board.acceptingGoroutines.Go(func() {
		for {
			switch client, err := l.listener.Accept(); {
			case err == nil:
				Entrance{link: l}.Admit(client, nil, nil) // one at a time, so that the connections keep their order
			case errors.Is(err, net.ErrClosed):
				return
			default: // a lack of file descriptors lasts until another connection ends
				time.Sleep(acceptRetryDelay)
			}
		}
	})
	return nil
}

func (l *link) stopListening() {
	if l.listener != nil {
		_ = l.listener.Close() // only a second call fails
	}
}

// addLink creates a link whose proxy does not listen yet, and adds it to the Board.
func (b *Board) addLink(name faults.Link, listen, upstream string, protocol Protocol) (*link, error) {
	if name.Index == faults.Any || name.Role == "" || name.Server == "" {
		return nil, fmt.Errorf("link %s: a proxy belongs to one instance and one server", name)
	}
	l := &link{board: b, name: name, newCodec: protocol, upstream: upstream, conns: make(map[*conn]struct{})}
	l.proxy = toxiproxy.NewProxy(b.toxiproxyServer, name.String(), listen, upstream)
	for _, dir := range []stream.Direction{stream.Upstream, stream.Downstream} {
		w, err := l.proxy.Toxics.AddToxicJson(strings.NewReader(
			fmt.Sprintf(`{"type": %q, "stream": %q}`, toxicType, dir)))
		if err != nil {
			return nil, fmt.Errorf("link %s: add the toxic: %w", name, err)
		}
		t := w.Toxic.(*toxic)
		t.link = l
		if t.dir = frame.FromClient; dir == stream.Downstream {
			t.dir = frame.FromServer
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return nil, fmt.Errorf("link %s: the board is closed", l.name)
	}
	return l, b.network.add(l)
}

// attachConnDirection returns the state of one direction of the connection that is being accepted.
func (l *link) attachConnDirection(dir frame.Direction) *connDirection {
	b := l.board
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forwardingGoroutines.Add(1)
	if dir == frame.FromClient {
		return &l.connBeingAccepted.toServer
	}
	c := l.connBeingAccepted
	l.connBeingAccepted = nil
	return &c.toClient
}

// accept adds a new connection to the link, before either of its directions runs. An outage in progress breaks it here,
// and any later fault finds it in l.conns. The caller must hold Board.mu.
func (l *link) accept(handed *handedConn) *conn {
	b, c := l.board, l.newConn()
	c.handed, l.connBeingAccepted, l.conns[c] = handed, c, struct{}{}
	b.clientsWithoutLink = slices.DeleteFunc(b.clientsWithoutLink, func(plain *tlsend.Conn) bool { return plain == c.tlsEnd() })
	c.notifyObserver(Open, nil)
	if l.activeOutageCount > 0 {
		c.breakConnection()
		c.failHandshake()
	}
	return c
}

// markForwarderFinished records that the forwarding goroutine of one direction has finished.
func (c *conn) markForwarderFinished() {
	b := c.board
	b.mu.Lock()
	if c.runningForwarders--; c.runningForwarders == 0 {
		c.reportClose()
		delete(c.link.conns, c)
	}
	b.mu.Unlock()
	b.forwardingGoroutines.Done()
}

// isBlocked reports whether a fault or [Board.HoldLinkAtRest] blocks all traffic on the link.
func (l *link) isBlocked() bool {
	return l.isHeldAtRest || l.activeHangCount > 0 || l.pendingCutAndSilenceCount > 0 || l.instance.pendingKillCount > 0 || l.instance.activePauseCount > 0
}

// wakeForwarders wakes the forwarding goroutines of every connection of the link.
func (l *link) wakeForwarders() {
	for c := range l.conns {
		c.wakeForwarders()
	}
}
