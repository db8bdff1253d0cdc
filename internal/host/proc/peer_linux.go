package proc

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"golang.org/x/sys/unix"
)

// FindPeer returns the index of the process that has the other end of a local IPv4 connection open, itself or in one of
// its children. Entries that are nil are skipped.
func FindPeer(conn *net.TCPConn, processes []*Process) (int, error) {
	socket, err := peerSocket(conn)
	if err != nil {
		return 0, err
	}
	if i := slices.IndexFunc(processes, func(p *Process) bool {
		return p != nil && (hasSocket(p.pid, socket) || hasSocket(int(p.lastPeerPID.Load()), socket))
	}); i >= 0 {
		return i, nil
	}
	// Finding the children takes a scan of /proc, so it comes last.
	var r procReader
	living := r.livingProcesses(0)
	for i, p := range processes {
		if p == nil {
			continue
		}
		for _, pid := range familyOf(p.pid, living) {
			if hasSocket(pid, socket) {
				p.lastPeerPID.Store(int64(pid))
				return i, nil
			}
		}
	}
	if _, err := peerSocket(conn); err != nil { // the client has hung up during the search
		return 0, err
	}
	return 0, ErrPeerIsOther
}

// familyOf returns the members of a leader's process group, and all their descendants.
func familyOf(leader int, living []procStat) []int {
	family := []int{leader}
	for known := 0; known < len(family); {
		known = len(family)
		for _, s := range living {
			if (s.processGroupID == leader || slices.Contains(family, s.parentPID)) && !slices.Contains(family, s.pid) {
				family = append(family, s.pid)
			}
		}
	}
	return family
}

// peerSocket asks the kernel for the one socket that has the connection's addresses the other way round.
func peerSocket(conn *net.TCPConn) (Socket, error) {
	from, _ := conn.RemoteAddr().(*net.TCPAddr)
	to, _ := conn.LocalAddr().(*net.TCPAddr)
	if from == nil || to == nil {
		return 0, ErrPeerClosed
	}
	found, err := askSockDiag(oneSocketRequest(from, to))
	switch {
	case errors.Is(err, unix.ENOENT):
		return 0, ErrPeerClosed
	case err != nil:
		return 0, fmt.Errorf("the kernel does not say which process owns a socket: %w", err)
	case len(found) == 0 || found[0].state == tcpListen || found[0].socket == 0:
		return 0, ErrPeerClosed
	}
	return found[0].socket, nil
}
