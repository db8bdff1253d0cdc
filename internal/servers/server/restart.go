package server

import (
	"context"
	"net/netip"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// LossFinder compares a restarted server with an inventory from before the restart. No client may have used the
// server in between.
type LossFinder func(context.Context) (loss.Report, error)

// ReservePort keeps the system from giving the port of an ended server to another socket. The port still refuses
// connections. If the port cannot be reserved, the server merely takes its chance.
func ReservePort(addr string) (release func()) {
	at, err := netip.ParseAddrPort(addr)
	if err != nil || !at.Addr().Is4() {
		return func() {}
	}
	// A child that another goroutine starts meanwhile must not inherit the socket.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return func() {}
	}
	syscall.CloseOnExec(socket)
	_ = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) // the server's old connections still have the port
	_ = syscall.Bind(socket, &syscall.SockaddrInet4{Port: int(at.Port()), Addr: at.Addr().As4()})
	return func() { _ = syscall.Close(socket) }
}
