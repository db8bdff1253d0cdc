package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// silencedConns holds the connections that a silence fault has blocked. They carry no traffic, and neither side is
// closed.
//
// Ending the fault simulates timeouts that would take minutes or hours in production. The server's side is closed,
// as if the server's keepalives had expired. The client's side is closed only if the client sends heartbeats.
// Clients without heartbeats are never told that the connection is dead.
type silencedConns struct {
	conns                 []*conn
	connsWithoutHeartbeat []*conn // the connections whose client side stays open after the fault ends
}

// liveConns returns the connections of the link that carry traffic of a running client.
func (l *link) liveConns() (list []*conn) {
	for c := range l.conns {
		if c.isLive() {
			list = append(list, c)
		}
	}
	return list
}

// silenceOpenConns blocks all traffic on the link's current connections without closing them.
func (l *link) silenceOpenConns() silencedConns {
	s := silencedConns{conns: l.liveConns()}
	for _, c := range s.conns {
		if h, ok := c.codec.(frame.Heartbeater); !ok || !h.Heartbeats() {
			s.connsWithoutHeartbeat = append(s.connsWithoutHeartbeat, c)
		}
		c.keepClientSideOpen, c.keepServerSideOpen = true, true
		c.breakConnection()
	}
	if len(s.connsWithoutHeartbeat) == 0 {
		return s
	}
	if err := dropAllPacketsAt(l.proxy.Listen); err != nil {
		// Without the packet filter, this machine's kernel answers the client's TCP keepalives. Even a correct
		// client then cannot notice that the connection is dead.
		l.board.options.Log.Warn("a silence is only a short one here", "link", l.name.String(), "error", err)
		s.connsWithoutHeartbeat = nil
	}
	return s
}

func (s silencedConns) endSilence() {
	for _, c := range s.conns {
		c.keepServerSideOpen = false
		c.keepClientSideOpen = c.keepClientSideOpen && slices.Contains(s.connsWithoutHeartbeat, c)
	}
}
