package wire

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// dropAllPacketsAt makes the kernel drop every packet for the connections that this process has accepted at an
// address. To the client, the host then seems to be down, so the client's TCP keepalives and tcp_user_timeout
// expire. Toxiproxy does not expose its sockets, so this function finds them among the process's open files.
func dropAllPacketsAt(listen string) error {
	addr, err := netip.ParseAddrPort(listen)
	if err != nil {
		return fmt.Errorf("read the proxy's address: %w", err)
	}
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return fmt.Errorf("list our sockets: %w", err)
	}
	var errs []error
	for _, file := range files {
		if fd, err := strconv.Atoi(file.Name()); err == nil && isConnAcceptedAt(fd, addr) {
			errs = append(errs, dropPackets(fd, addr))
		}
	}
	return errors.Join(errs...)
}

func isConnAcceptedAt(fd int, addr netip.AddrPort) bool {
	name, _ := unix.Getsockname(fd) // a file that is not a socket has no address
	local, ok := name.(*unix.SockaddrInet4)
	if !ok || local.Port != int(addr.Port()) || netip.AddrFrom4(local.Addr) != addr.Addr() {
		return false
	}
	_, err := unix.Getpeername(fd)
	return err == nil
}

// dropPackets attaches a filter that drops all incoming packets of a socket. Toxiproxy may close the socket at any
// time, and another socket may then reuse the descriptor number. So dropPackets duplicates the descriptor first
// and checks the address again.
func dropPackets(owners int, addr netip.AddrPort) error {
	fd, err := unix.FcntlInt(uintptr(owners), unix.F_DUPFD_CLOEXEC, 0)
	if errors.Is(err, syscall.EBADF) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("copy a socket: %w", err)
	}
	defer unix.Close(fd)
	if !isConnAcceptedAt(fd, addr) {
		return nil
	}
	keepNothing := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	return errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &keepNothing),
		// Our own keepalives would tell the client that the connection is alive.
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 0),
		// Without this option, closing the socket would wait for a TCP acknowledgement that the filter drops.
		unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}),
	)
}
