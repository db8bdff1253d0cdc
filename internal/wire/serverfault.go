package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// A fault on a server takes time, and the clients must not get past the fault's point meanwhile. From the moment the
// fault fires until [Board.Heal], the proxies therefore hold back the point's own message and everything that any
// client sends to that server. What the server sends still flows, so the clients get its notices.

// ShutdownPhase says how far the shutdown of a fault's server has come.
type ShutdownPhase uint8

// These constants are the values of [ShutdownPhase].
const (
	serverRuns ShutdownPhase = iota
	// ServerIsEnding means that the server has been asked to shut down. The proxies let through what it needs to finish.
	ServerIsEnding
	// ServerIsHeldUp means that the shutdown takes long, so the proxies close the replication streams. PostgreSQL would
	// wait for ever for a client that answers its keepalives and does not confirm the end of the WAL.
	ServerIsHeldUp
	// ServerHasEnded means that the server has exited. What the proxies hold for its connections never arrives. The
	// requests on new connections wait until [Board.Heal].
	ServerHasEnded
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
	return f.dropsPointMessage() || (f.state == stateFiring || f.state == StateFired) && f.serverPhase != ServerHasEnded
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

// AdvanceShutdown tells the proxies how far the shutdown of a fault's server has come.
func (b *Board) AdvanceShutdown(index int, phase ShutdownPhase) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f := b.faults[index]
	f.serverPhase = phase
	for _, l := range b.network.linksByName {
		if l.name.Server != f.fault.ActsOnServer() {
			continue
		}
		for c := range l.conns {
			f.applyShutdownPhase(c)
		}
	}
	b.notifyChange()
	b.network.wakeForwarders()
}

func (f *armedFault) applyShutdownPhase(c *conn) {
	switch {
	case f.serverPhase == ServerHasEnded:
		c.hasLostServer = true
	case !c.isAwaitedAtShutdown():
	case f.serverPhase == ServerIsHeldUp && c.isReplicationStream:
		c.breakConnection()
	case c.toClient.hasFrameHeldBy(f): // the client cannot answer what it must not get
		c.breakConnection()
	case c.toServer.hasFrameHeldBy(f):
		held := &c.toServer.frameQueue[0]
		held.holdingFaults = slices.DeleteFunc(held.holdingFaults, func(other *armedFault) bool { return other == f })
	}
}

// hasServerEndedBehindHeldFrame reports whether the server has closed the connection while the proxy holds a reply or
// a push that the client must never get.
func (h *connDirection) hasServerEndedBehindHeldFrame() bool {
	return h.dir == frame.FromServer && h.senderClosed && len(h.frameQueue) > 0 && slices.ContainsFunc(h.frameQueue[0].holdingFaults, (*armedFault).dropsPointMessage)
}
