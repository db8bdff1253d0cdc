package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// A fault on a server takes time, and the clients must not get past the fault's point meanwhile. From the moment the
// fault fires until [Board.Heal], the proxies therefore hold back the point's own message and everything that any
// client sends to that server. What the server sends still flows, so the clients get its notices.

// serverPhase says how far the shutdown of a fault's server has come.
type serverPhase uint8

const (
	serverRuns serverPhase = iota
	serverIsEnding
	serverHasEnded
)

func (f *armedFault) actsOnServer() bool { return f.fault.ActsOnServer() != "" }

// holdServerTraffic starts to hold back what the clients send to the fault's server. An elapse holds only the message of
// its point, because it has to wait for the clients' open transactions.
func (f *armedFault) holdServerTraffic() {
	if f.fault.Do.Traits().InterruptsServer {
		f.board.serverFaults = append(f.board.serverFaults, f)
	}
}

func (f *armedFault) releaseServerTraffic() {
	f.board.serverFaults = slices.DeleteFunc(f.board.serverFaults, func(other *armedFault) bool { return other == f })
}

// dropsPointMessage reports whether the message of the fault's point never arrives, because its server ends.
func (f *armedFault) dropsPointMessage() bool {
	return f.fault.Do == faults.RestartServer && f.firingReport.Link.Server == f.fault.Server
}

// holdsPointMessage reports whether a fault on a server still holds back the message of its point. A message on a link
// to the other server goes on when the fault's server has ended, so that the client meets the downtime.
func (f *armedFault) holdsPointMessage() bool {
	return f.dropsPointMessage() || (f.state == stateFiring || f.state == StateFired) && f.serverPhase != serverHasEnded
}

// isHeldForServerFault reports whether a fault on the connection's server holds back this direction.
func (h *connDirection) isHeldForServerFault() bool {
	c := h.conn
	return h.dir == frame.FromClient && (c.hasLostServer || slices.ContainsFunc(c.board.serverFaults, func(f *armedFault) bool {
		return f.fault.ActsOnServer() == c.link.name.Server && (f.serverPhase == serverRuns || !c.isAwaitedAtShutdown())
	}))
}

// isAwaitedAtShutdown reports whether PostgreSQL cannot end without hearing from the client. It waits for the startup
// message of a new connection, which it refuses with 57P03, and for the last confirmation of a replication stream.
func (c *conn) isAwaitedAtShutdown() bool {
	return c.link.name.Server == faults.Postgres && (c.backendID == 0 || c.isReplicationStream)
}

// MarkServerEnding tells the proxies that the server of a fault has been asked to shut down. They then let through
// what the server needs to finish its shutdown.
func (b *Board) MarkServerEnding(index int) {
	b.advanceServerPhase(index, serverIsEnding, func(f *armedFault, c *conn) {
		switch {
		case !c.isAwaitedAtShutdown():
		case c.toClient.hasFrameHeldBy(f): // the client cannot answer what it must not get
			c.breakConnection()
		case c.toServer.hasFrameHeldBy(f):
			held := &c.toServer.frameQueue[0]
			held.holdingFaults = slices.DeleteFunc(held.holdingFaults, func(other *armedFault) bool { return other == f })
		}
	})
}

// CloseReplicationStreams closes the replication streams of a server that is ending. PostgreSQL would wait for ever
// for a client that answers its keepalives and does not confirm the end of the WAL.
func (b *Board) CloseReplicationStreams(index int) {
	b.advanceServerPhase(index, serverIsEnding, func(_ *armedFault, c *conn) {
		if c.isReplicationStream {
			c.breakConnection()
		}
	})
}

// MarkServerEnded tells the proxies that the server of a fault has exited. What they hold for its connections never
// arrives. The requests on new connections wait until [Board.Heal].
func (b *Board) MarkServerEnded(index int) {
	b.advanceServerPhase(index, serverHasEnded, func(_ *armedFault, c *conn) { c.hasLostServer = true })
}

// advanceServerPhase sets the phase of a fault, and calls visit for each connection to the fault's server.
func (b *Board) advanceServerPhase(index int, phase serverPhase, visit func(*armedFault, *conn)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f := b.faults[index]
	f.serverPhase = phase
	for _, l := range b.network.linksByName {
		if l.name.Server != f.fault.ActsOnServer() {
			continue
		}
		for c := range l.conns {
			visit(f, c)
		}
	}
	b.notifyChange()
	b.network.wakeForwarders()
}

// hasServerEndedBehindHeldFrame reports whether the server has closed the connection while the proxy holds a reply or
// a push that the client must never get.
func (h *connDirection) hasServerEndedBehindHeldFrame() bool {
	return h.dir == frame.FromServer && h.senderClosed && len(h.frameQueue) > 0 && slices.ContainsFunc(h.frameQueue[0].holdingFaults, (*armedFault).dropsPointMessage)
}

// discardAllButShutdownNotice drops the buffered bytes, and returns the frame with the server's notice if they have one.
func (h *connDirection) discardAllButShutdownNotice() []byte {
	h.discardBuffer()
	return h.discardedShutdownNotice
}
