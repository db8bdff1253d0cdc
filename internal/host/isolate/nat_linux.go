package isolate

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
)

// Without tproxy, the namespace rewrites each connection's address to that of the harness's listener.

// undoNAT returns the address that the client of an accepted socket has dialed.
func (*keeper) undoNAT(socket *net.TCPConn) netip.AddrPort {
	dialed := localAddrOf(socket)
	raw, err := socket.SyscallConn()
	if err != nil {
		return dialed
	}
	level, addrOffset, addrLength := unix.SOL_IP, 4, net.IPv4len
	if dialed.Addr().Is6() {
		level, addrOffset, addrLength = unix.SOL_IPV6, 8, net.IPv6len
	}
	// The error means that the connection is gone, which its reader finds out too.
	_ = control(raw, func(fd int) error {
		// Package unix has no call for this option, whose value is a socket's address. That of the MTU has room for one, at its start.
		info, err := unix.GetsockoptIPv6MTUInfo(fd, level, unix.SO_ORIGINAL_DST)
		if err != nil {
			return err
		}
		const portOffset = 2
		sockaddr, err := binary.Append(nil, binary.NativeEndian, info.Addr)
		addr, _ := netip.AddrFromSlice(sockaddr[addrOffset:][:addrLength]) // both lengths are valid
		dialed = netip.AddrPortFrom(addr, binary.BigEndian.Uint16(sockaddr[portOffset:]))
		return err
	})
	return dialed
}

// dialOwnListener fails unless the address is one of the namespace's own, and a program listens there.
func (k *keeper) dialOwnListener(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	isOwn := to.Addr().IsLoopback() || slices.Equal(to.Addr().AsSlice(), inside.OwnAddr(k.process.Pid()))
	if !isOwn || to.Port() == inside.CatchAllPort {
		return nil, errors.New("no program of the namespace can listen there")
	}
	dialer := net.Dialer{Control: func(network, addr string, c syscall.RawConn) error {
		return cmp.Or(k.replaceSocket(network, addr, c), control(c, func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, inside.DirectMark) }))
	}}
	return dialer.DialContext(ctx, "tcp", to.String())
}
