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
	// looks is how often a stranger is looked at before it is believed, lookPause
	// what is between two looks. A process that is just being forked from ours
	// holds our sockets for a moment.
	looks     = 4
	lookPause = 5 * time.Millisecond
)

// strangers are the names of the processes that hold the client's end of a
// connection to an address, without ours; empty where that cannot be read.
func strangers(to netip.AddrPort) ([]string, error) {
	var others []string
	for look := range looks {
		if look > 0 {
			time.Sleep(lookPause)
		}
		// First the connections, then what is ours: a socket that we open between the
		// two is not in question, and one that we close is gone at the next look.
		sockets, err := clientsOf(to)
		if err != nil {
			return nil, err
		}
		if look > 0 {
			sockets = slices.DeleteFunc(sockets, func(s string) bool { return !slices.Contains(others, s) })
		}
		ours, err := socketsOf("self")
		if err != nil {
			return nil, err
		}
		others = slices.DeleteFunc(sockets, func(s string) bool { return slices.Contains(ours, s) })
		if len(others) == 0 {
			return nil, nil
		}
	}
	names := holders(others) // which takes its time
	still, err := clientsOf(to)
	if err != nil {
		return nil, err
	}
	var strangers []string
	for i, name := range names {
		if slices.Contains(still, others[i]) {
			strangers = append(strangers, name)
		}
	}
	return strangers, nil
}

// clientsOf are the inodes of the sockets of this machine that are connected to an
// address. The kernel is asked for those alone where it can be: its tables also list
// every connection of the last minute.
func clientsOf(to netip.AddrPort) ([]string, error) {
	if all, err := diagnose(to); err == nil {
		return all, nil
	}
	return listed(to)
}

// listed are the same by the kernel's tables.
func listed(to netip.AddrPort) ([]string, error) {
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
			if inode, ok := clientOf(line, to); ok {
				all = append(all, inode)
			}
		}
	}
	return all, nil
}

// clientOf reads a line of /proc/net/tcp, see proc_net_tcp.txt of the kernel: its
// number, the local address, the remote one, the state, ..., the inode (10th).
func clientOf(line string, to netip.AddrPort) (inode string, ok bool) {
	const established, closed = "01", "0" // a socket without an inode has no owner any more
	fields := strings.Fields(line)
	if len(fields) < 10 || fields[3] != established || fields[9] == closed {
		return "", false
	}
	remote, ok := parseAddr(fields[2])
	return fields[9], ok && remote == netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
}

// parseAddr reads 0100007F:1F90: the address in words of four bytes, each in the
// machine's order, which is the little end first on all that Go and this harness
// are run on; the port as it is written.
func parseAddr(text string) (netip.AddrPort, bool) {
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

// socketsOf are the inodes of the sockets that a process has open.
func socketsOf(process string) ([]string, error) {
	dir := filepath.Join("/proc", process, "fd")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []string
	for _, e := range entries {
		to, err := os.Readlink(filepath.Join(dir, e.Name()))
		if err != nil {
			continue // closed since
		}
		if inode, ok := strings.CutPrefix(to, "socket:["); ok {
			all = append(all, strings.TrimSuffix(inode, "]"))
		}
	}
	return all, nil
}

// holders are the names of the processes that have the sockets open.
func holders(sockets []string) []string {
	names := make([]string, len(sockets))
	processes, _ := filepath.Glob("/proc/[0-9]*") // only a malformed pattern is an error
	for _, p := range processes {
		open, err := socketsOf(filepath.Base(p))
		if err != nil {
			continue // another user's, or gone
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
