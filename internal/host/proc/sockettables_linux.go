package proc

import (
	"encoding/hex"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// connectedSocketsFromProc does the same as [SocketsConnectedTo], and reads the tables in /proc/net.
func connectedSocketsFromProc(to netip.AddrPort) ([]Socket, error) {
	var all []Socket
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
	// The kernel writes a table in pieces, and repeats lines if other sockets open meanwhile.
	slices.Sort(all)
	return slices.Compact(all), nil
}

// parseTCPLine reads a line of /proc/net/tcp (see the kernel's proc_net_tcp.txt). The fields are the line number,
// the local address, the remote address and the state. The tenth field is the inode.
func parseTCPLine(line string, to netip.AddrPort) (inode Socket, ok bool) {
	const established, closed = "01", "0" // a socket with inode 0 no longer has an owner
	fields := strings.Fields(line)
	if len(fields) < 10 || fields[3] != established || fields[9] == closed {
		return 0, false
	}
	remote, ok := parseProcNetAddr(fields[2])
	number, err := strconv.ParseUint(fields[9], 10, 32)
	return Socket(number), err == nil && ok && remote == netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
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
