package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// silence is the connections that a fault has silenced: nothing passes, and neither side is closed.
//
// Healing does at once what would come by itself in minutes or hours. It closes the server's side, as
// the server's keepalives would, and the side of each client that has heartbeats. The other clients
// are never told.
type silence struct {
	conns   []*conn
	lasting []*conn // of them
}

// living are the connections of the link that carry something.
func (l *link) living() (list []*conn) {
	for c := range l.conns {
		if c.live() {
			list = append(list, c)
		}
	}
	return list
}

// silence silences the connections that the link has now.
func (l *link) silence() silence {
	s := silence{conns: l.living()}
	for _, c := range s.conns {
		if h, ok := c.talk.(frame.Heartbeater); !ok || !h.Heartbeats() {
			s.lasting = append(s.lasting, c)
		}
		c.silent, c.linger = true, true
		c.die()
	}
	if len(s.lasting) == 0 {
		return s
	}
	if err := blackhole(l.proxy.Listen); err != nil {
		// Our kernel would answer the keepalives of a client that counts on them to notice.
		l.board.options.Log.Warn("a silence is only a short one here", "link", l.name.String(), "error", err)
		s.lasting = nil
	}
	return s
}

func (s silence) heal() {
	for _, c := range s.conns {
		c.linger = false
		c.silent = c.silent && slices.Contains(s.lasting, c)
	}
}
