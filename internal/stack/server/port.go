package server

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/engine"
)

// FreePorts are so many ports of the loopback on which nobody listened a moment ago. They are
// below those that systems give to outgoing connections, so that none of them takes one
// while a server starts, or while it is dead.
func FreePorts(n int) (free []int, err error) {
	const lowest, highest, tries = 15000, 30000, 1000
	var held []net.Listener
	defer func() {
		for _, l := range held {
			err = errors.Join(err, l.Close())
		}
	}()
	for range tries {
		port := lowest + rand.IntN(highest-lowest)
		l, err := net.Listen("tcp", Loopback(port))
		if err != nil {
			continue
		}
		held, free = append(held, l), append(free, port)
		if len(free) == n {
			return free, nil
		}
	}
	return nil, fmt.Errorf("find a free port between %d and %d: nearly all are taken", lowest, highest)
}

// Loopback is the address of a port of this machine.
func Loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// OnFreePorts has a server start on n free ports, and on others when somebody took one before the server listened.
func OnFreePorts(ctx context.Context, n int, start func(ports []int) error) error {
	const tries = 5
	for try := 1; ; try++ {
		ports, err := FreePorts(n)
		if err != nil {
			return err
		}
		err = start(ports)
		if err == nil || ctx.Err() != nil || try == tries {
			return err
		}
		// The other may have left again: then only the error tells.
		if !Taken(ports...) && !errors.Is(err, engine.ErrPortTaken) && !strings.Contains(err.Error(), "already in use") {
			return err
		}
	}
}

// Taken reports whether somebody listens on one of the ports.
func Taken(ports ...int) bool {
	return slices.ContainsFunc(ports, func(port int) bool {
		l, err := net.Listen("tcp", Loopback(port))
		return err != nil || l.Close() != nil
	})
}
