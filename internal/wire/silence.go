package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// silence holds the connections that a silence fault has blocked. They carry no traffic, and neither side is
// closed.
//
// Ending the fault simulates timeouts that would take minutes or hours in production. The server's side is closed,
// as if the server's keepalives had expired. The client's side is closed only if the client sends heartbeats.
// Clients without heartbeats are never told that the connection is dead.
type silence struct {
	conns   []*conn
	unaware []*conn // the connections whose client side stays open after the fault ends
}

// liveConns returns the connections of the link that carry traffic of a running client.
func (l *link) liveConns() (list []*conn) {
	for c := range l.conns {
		if c.live() {
			list = append(list, c)
		}
	}
	return list
}

// silence blocks all traffic on the link's current connections without closing them.
func (l *link) silence() silence {
	s := silence{conns: l.liveConns()}
	for _, c := range s.conns {
		if h, ok := c.codec.(frame.Heartbeater); !ok || !h.Heartbeats() {
			s.unaware = append(s.unaware, c)
		}
		c.silent, c.linger = true, true
		c.sever()
	}
	if len(s.unaware) == 0 {
		return s
	}
	if err := blackhole(l.proxy.Listen); err != nil {
		// Without the packet filter our kernel answers the client's keepalives, so even a correct client could not
		// notice the silence.
		l.board.options.Log.Warn("a silence is only a short one here", "link", l.name.String(), "error", err)
		s.unaware = nil
	}
	return s
}

func (s silence) heal() {
	for _, c := range s.conns {
		c.linger = false
		c.silent = c.silent && slices.Contains(s.unaware, c)
	}
}
