package proc

import (
	"iter"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Socket identifies a socket of this machine by its inode.
type Socket uint32

// SocketsConnectedTo returns the local sockets that are connected to an address. It prefers netlink to the tables in
// /proc, because those tables also list every connection that closed in the last minute.
func SocketsConnectedTo(to netip.AddrPort) ([]Socket, error) {
	if all, err := connectedSocketsByNetlink(to); err == nil {
		return all, nil
	}
	return connectedSocketsFromProc(to)
}

// OwnSockets returns the sockets that this process has open.
func OwnSockets() ([]Socket, error) {
	sockets, err := socketsOf("self")
	return slices.Collect(sockets), err
}

// OwnerNames returns, for each socket, the name of a process that has it open. A name is empty if it cannot be read.
func OwnerNames(sockets []Socket) []string {
	names := make([]string, len(sockets))
	for _, pid := range listPIDs("/proc", 0) {
		owned, _ := socketsOf(strconv.Itoa(pid)) // the process may have exited, or belong to another user
		for open := range owned {
			if i := slices.Index(sockets, open); i >= 0 && names[i] == "" {
				name, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/comm") // the process may have exited
				names[i] = strings.TrimSpace(string(name))
			}
		}
	}
	return names
}

func hasSocket(pid int, socket Socket) bool {
	owned, _ := socketsOf(strconv.Itoa(pid)) // a process that has exited has no socket
	for open := range owned {
		if open == socket {
			return true
		}
	}
	return false
}

// socketsOf returns the sockets of the process that has this folder in /proc. The sequence is valid after an error too.
func socketsOf(process string) (iter.Seq[Socket], error) {
	folder := "/proc/" + process + "/fd/"
	var fds []string
	dir, err := os.Open(folder)
	if err == nil {
		fds, err = dir.Readdirnames(-1)
		_ = dir.Close()
	}
	return func(yield func(Socket) bool) {
		for _, fd := range slices.Backward(fds) { // a new socket tends to have a high number
			target, _ := os.Readlink(folder + fd) // a file that was closed has no name
			text, isSocket := strings.CutPrefix(target, "socket:[")
			if !isSocket {
				continue
			}
			if inode, err := strconv.ParseUint(strings.TrimSuffix(text, "]"), 10, 32); err == nil && !yield(Socket(inode)) {
				return
			}
		}
	}, err
}
