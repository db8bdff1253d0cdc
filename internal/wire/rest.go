package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// HoldLinkAtRest holds back all traffic of a link, including that of new connections, until [Board.ReleaseLink]. The
// hold is not a fault of the trial. It begins only if the client has no open request and no open transaction, because
// the client's locks would otherwise block other clients for as long as the hold lasts. HoldLinkAtRest reports whether
// the link is held.
func (b *Board) HoldLinkAtRest(name faults.Link) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.network.linksByName[name]
	if l == nil {
		return false
	}
	l.isHeldAtRest = l.isHeldAtRest || l.isAtRest()
	return l.isHeldAtRest
}

// ReleaseLink ends the hold of [Board.HoldLinkAtRest]. It does nothing if the link is not held.
func (b *Board) ReleaseLink(name faults.Link) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if l := b.network.linksByName[name]; l != nil {
		l.isHeldAtRest = false
		l.wakeForwarders()
	}
}

// HasHeldBytes reports whether a held link has something to forward, such as a request or a notification.
func (b *Board) HasHeldBytes(name faults.Link) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.network.linksByName[name]
	return l != nil && slices.ContainsFunc(l.liveConns(), func(c *conn) bool { return len(c.toServer.buffer)+len(c.toClient.buffer) > 0 })
}

// DropHeldLink ends the hold of a link whose client has been killed. The dead client's requests never reach the
// server. DropHeldLink does nothing if the link is not held.
func (b *Board) DropHeldLink(name faults.Link) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if l := b.network.linksByName[name]; l != nil && l.isHeldAtRest {
		l.isHeldAtRest = false
		for c := range l.conns {
			c.clientKilled = true
			c.breakConnection()
		}
	}
}

func (l *link) isAtRest() bool {
	for _, c := range l.liveConns() {
		if c.isUndecodable || c.isInTransaction || len(c.openRequestsByID) > 0 {
			return false
		}
	}
	return true
}
