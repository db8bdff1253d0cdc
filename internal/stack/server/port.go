package server

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/proc"
)

// Loopback is the address of a port of this machine.
func Loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// OnFreePorts has a server start on n free ports, and on others when somebody took one before the server listened.
func OnFreePorts(ctx context.Context, n int, start func(ports []int) error) error {
	const tries = 5
	for try := 1; ; try++ {
		ports, err := proc.FreePorts(n)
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
