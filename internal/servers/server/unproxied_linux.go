package server

import (
	"encoding/hex"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// A socket counts as another process's socket only if it appears in socketScanCount consecutive scans. One scan is
	// not enough, because a newly forked child holds the harness's own sockets for a moment.
	socketScanCount    = 4
	socketScanInterval = 5 * time.Millisecond
)

// otherClientProcessNames returns the name of the process behind each connection to an address, except the connections of
// this process. A name is empty if it cannot be read.
func otherClientProcessNames(to netip.AddrPort) ([]string, error) {
	var suspects []string
	for scan := range socketScanCount {
		if scan > 0 {
			time.Sleep(socketScanInterval)
		}
		// List the connections first and this process's sockets second. With this order, a socket that this
		// process opens between the two steps is not mistaken for another process's socket. A socket that this
		// process closes between the steps no longer appears in the next scan.
		sockets, err := clientSockets(to)
		if err != nil {
			return nil, err
		}
		if scan > 0 {
			sockets = slices.DeleteFunc(sockets, func(s string) bool { return !slices.Contains(suspects, s) })
		}
		ownSockets, err := socketInodesOfProcess("self")
		if err != nil {
			return nil, err
		}
		suspects = slices.DeleteFunc(sockets, func(s string) bool { return slices.Contains(ownSockets, s) })
		if len(suspects) == 0 {
			return nil, nil
		}
	}
	names := socketOwnerNames(suspects) // this is slow, so the connections are checked again afterwards
	stillOpen, err := clientSockets(to)
	if err != nil {
		return nil, err
	}
	var clients []string
	for i, name := range names {
		if slices.Contains(stillOpen, suspects[i]) {
			clients = append(clients, name)
		}
	}
	return clients, nil
}

// clientSockets returns the inodes of the local sockets that are connected to an address. It prefers netlink to
// the tables in /proc, because those tables also list every connection that closed in the last minute.
func clientSockets(to netip.AddrPort) ([]string, error) {
	if all, err := clientSocketsByNetlink(to); err == nil {
		return all, nil
	}
	return clientSocketsFromProc(to)
}

// clientSocketsFromProc does the same as clientSockets, but reads the tables in /proc/net.
func clientSocketsFromProc(to netip.AddrPort) ([]string, error) {
	var all []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, err := os.ReadFile(table)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a system without IPv6
		}
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if inode, ok := parseTCPLine(line, to); ok {
				all = append(all, inode)
			}
		}
	}
	return all, nil
}

// parseTCPLine reads a line of /proc/net/tcp (see the kernel's proc_net_tcp.txt). The fields are the line number,
// the local address, the remote address and the state. The tenth field is the inode.
func parseTCPLine(line string, to netip.AddrPort) (inode string, ok bool) {
	const established, closed = "01", "0" // a socket with inode 0 no longer has an owner
	fields := strings.Fields(line)
	if len(fields) < 10 || fields[3] != established || fields[9] == closed {
		return "", false
	}
	remote, ok := parseProcNetAddr(fields[2])
	return fields[9], ok && remote == netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
}

// parseProcNetAddr parses an address such as 0100007F:1F90. The IP address consists of four-byte words in the machine's
// byte order, which is little-endian on all supported machines. The port is plain hexadecimal.
func parseProcNetAddr(text string) (netip.AddrPort, bool) {
	host, port, _ := strings.Cut(text, ":")
	bytes, err := hex.DecodeString(host)
	if err != nil {
		return netip.AddrPort{}, false
	}
	for word := range slices.Chunk(bytes, 4) {
		slices.Reverse(word)
	}
	addr, ok := netip.AddrFromSlice(bytes)
	number, err := strconv.ParseUint(port, 16, 16)
	return netip.AddrPortFrom(addr.Unmap(), uint16(number)), ok && err == nil
}

// socketInodesOfProcess returns the inodes of the sockets that a process has open.
func socketInodesOfProcess(process string) ([]string, error) {
	dir := filepath.Join("/proc", process, "fd")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []string
	for _, e := range entries {
		to, err := os.Readlink(filepath.Join(dir, e.Name()))
		if err != nil {
			continue // the descriptor was closed meanwhile
		}
		if inode, ok := strings.CutPrefix(to, "socket:["); ok {
			all = append(all, strings.TrimSuffix(inode, "]"))
		}
	}
	return all, nil
}

// socketOwnerNames returns, for each socket, the name of a process that has it open.
func socketOwnerNames(sockets []string) []string {
	names := make([]string, len(sockets))
	processes, _ := filepath.Glob("/proc/[0-9]*") // only a malformed pattern is an error
	for _, p := range processes {
		open, err := socketInodesOfProcess(filepath.Base(p))
		if err != nil {
			continue // the process belongs to another user or has exited
		}
		for i, s := range sockets {
			if names[i] == "" && slices.Contains(open, s) {
				if name, err := os.ReadFile(filepath.Join(p, "comm")); err == nil {
					names[i] = strings.TrimSpace(string(name))
				}
			}
		}
	}
	return names
}
