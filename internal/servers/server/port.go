package server

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// LoopbackAddr returns the loopback address with the given port.
func LoopbackAddr(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// StartOnFreePorts calls start with n free ports. If another program takes one of the ports before the server listens,
// StartOnFreePorts retries with other ports.
func StartOnFreePorts(ctx context.Context, n int, start func(ports []int) error) error {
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
		// The program that took the port may have released it already. So also look for a port conflict in the
		// error.
		if !AnyPortTaken(ports...) && !errors.Is(err, engine.ErrPortTaken) && !strings.Contains(err.Error(), "already in use") {
			return err
		}
	}
}

// AnyPortTaken reports whether a program is listening on one of the ports.
func AnyPortTaken(ports ...int) bool {
	return slices.ContainsFunc(ports, func(port int) bool {
		l, err := net.Listen("tcp", LoopbackAddr(port))
		return err != nil || l.Close() != nil
	})
}
