package wire

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// findSocket returns the descriptor of a socket of this process. Toxiproxy does not expose its sockets, so they are found
// among the process's open files.
func findSocket(local, peer netip.AddrPort) (fd int, isFound bool, err error) {
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return 0, false, fmt.Errorf("list the process's sockets: %w", err)
	}
	for _, file := range files {
		if fd, err := strconv.Atoi(file.Name()); err == nil && isSocketBetween(fd, local, peer) {
			return fd, true, nil
		}
	}
	return 0, false, nil
}

func isSocketBetween(fd int, local, peer netip.AddrPort) bool {
	has := func(name func(int) (unix.Sockaddr, error), want netip.AddrPort) bool {
		addr, _ := name(fd) // a file that is no connected socket has no address
		ip, ok := addr.(*unix.SockaddrInet4)
		return ok && ip.Port == int(want.Port()) && netip.AddrFrom4(ip.Addr) == want.Addr()
	}
	return has(unix.Getsockname, local) && has(unix.Getpeername, peer)
}

// newByteCounter returns a function that asks the kernel about the proxy's socket to the client.
func (c *conn) newByteCounter() func() byteCounts {
	unknown := func() byteCounts { return byteCounts{} }
	if c.handed != nil {
		socket := c.handed.socket()
		if socket == nil {
			return unknown
		}
		return func() byteCounts { return countBytesOn(socket) }
	}
	proxy, _ := netip.ParseAddrPort(c.link.proxy.Listen) // no socket has an invalid address
	fd, isFound, _ := findSocket(proxy, c.clientAddr)
	if !isFound {
		return unknown
	}
	// Once Toxiproxy has closed the socket, the number may be another's. The connection then ends in a moment anyway.
	return func() byteCounts { return countBytesOf(fd) }
}

func countBytesOn(socket *net.TCPConn) (counts byteCounts) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { counts = countBytesOf(int(fd)) }) // a closed socket has no counts
	}
	return counts
}

func countBytesOf(fd int) byteCounts {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return byteCounts{}
	}
	return byteCounts{received: info.Bytes_received, sent: info.Bytes_sent - info.Bytes_retrans + uint64(info.Notsent_bytes)}
}
