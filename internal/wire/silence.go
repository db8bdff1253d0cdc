package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// silence holds the connections that a fault has silenced. They carry no traffic, and neither side is closed.
//
// Healing does at once what would happen by itself in minutes or hours. It closes the server's side, as the
// server's keepalives would, and the side of each client that sends heartbeats. The other clients are never told.
type silence struct {
	conns   []*conn
	unaware []*conn // the connections whose client stays unaware after the healing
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

// silence silences the connections that the link has now.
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
