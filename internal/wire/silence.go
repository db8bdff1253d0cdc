package wire

import (
	"errors"
	"fmt"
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

// CheckSilence tries a black hole on a loopback connection. If that fails, it returns the reason why no silence fault
// can fire on this machine. Without a black hole the kernel would answer a client's TCP keepalives, so that even a
// correct client could not notice the silence.
func CheckSilence() error {
	if err := tryBlackHole(); err != nil {
		return fmt.Errorf("this machine cannot make a connection silent: %w", err)
	}
	return nil
}

// silenceOpenConns blocks all traffic on the link's current connections without closing them. If it returns an error,
// it has changed no connection.
func (l *link) silenceOpenConns() (silencedConns, error) {
	if err := l.board.checkSilence(); err != nil {
		return silencedConns{}, err
	}
	s := silencedConns{conns: l.liveConns()}
	var holes []*blackHole
	for _, c := range s.conns {
		if h, ok := c.codec.(frame.Heartbeater); ok && h.Heartbeats() {
			continue
		}
		hole, err := openBlackHoleOn(c.handed.socket())
		if err != nil {
			return silencedConns{}, fmt.Errorf("a connection of %s could not be made silent: %w", l.name, errors.Join(err, closeBlackHoles(holes)))
		}
		if hole != nil {
			holes, s.connsWithoutHeartbeat = append(holes, hole), append(s.connsWithoutHeartbeat, c)
		}
	}
	l.board.blackHoles = append(l.board.blackHoles, holes...)
	for _, c := range s.conns {
		c.keepClientSideOpen, c.keepServerSideOpen = true, true
		c.breakConnection()
	}
	return s, nil
}

func closeBlackHoles(holes []*blackHole) (err error) {
	for _, hole := range holes {
		err = errors.Join(err, hole.close())
	}
	return err
}

func (s silencedConns) endSilence() {
	for _, c := range s.conns {
		c.keepServerSideOpen = false
		c.keepClientSideOpen = c.keepClientSideOpen && slices.Contains(s.connsWithoutHeartbeat, c)
	}
}
