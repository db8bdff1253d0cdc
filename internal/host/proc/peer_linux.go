package proc

import (
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// FindPeer returns the index of the process that has the other end of a local IPv4 connection open, itself or in one of
// its children. Entries that are nil are skipped.
func FindPeer(conn *net.TCPConn, processes []*Process) (int, error) {
	inode, err := peerInode(conn)
	if err != nil {
		return 0, err
	}
	socket := "socket:[" + strconv.FormatUint(uint64(inode), 10) + "]"
	if i := slices.IndexFunc(processes, func(p *Process) bool {
		return p != nil && (hasOpenFile(p.pid, socket) || hasOpenFile(int(p.lastPeerPID.Load()), socket))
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
			if hasOpenFile(pid, socket) {
				p.lastPeerPID.Store(int64(pid))
				return i, nil
			}
		}
	}
	if _, err := peerInode(conn); err != nil { // the client has hung up during the search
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

func hasOpenFile(pid int, name string) bool {
	folder := "/proc/" + strconv.Itoa(pid) + "/fd"
	for _, fd := range slices.Backward(listPIDs(folder, 0)) { // a new socket tends to have a high number
		if target, _ := os.Readlink(folder + "/" + strconv.Itoa(fd)); target == name { // a file that was closed has no name
			return true
		}
	}
	return false
}

// These are the sizes of inet_diag_req_v2 and inet_diag_msg, and offsets of their fields. See sock_diag(7).
const (
	diagRequestBytes, diagReplyBytes            = 56, 72
	diagStates, diagSourcePort, diagTargetPort  = 4, 8, 10
	diagSourceAddr, diagTargetAddr, diagCookie  = 12, 28, 48
	diagReplyState, diagReplyInode, stateListen = 1, 68, 10
)

// peerInode asks the kernel for the one socket that has the connection's addresses the other way round.
func peerInode(conn *net.TCPConn) (uint32, error) {
	from, _ := conn.RemoteAddr().(*net.TCPAddr)
	to, _ := conn.LocalAddr().(*net.TCPAddr)
	if from == nil || to == nil {
		return 0, ErrPeerClosed
	}
	message := make([]byte, unix.NLMSG_HDRLEN+diagRequestBytes)
	binary.NativeEndian.PutUint32(message, uint32(len(message)))
	binary.NativeEndian.PutUint16(message[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(message[6:], unix.NLM_F_REQUEST)
	request := message[unix.NLMSG_HDRLEN:]
	request[0], request[1] = unix.AF_INET, unix.IPPROTO_TCP // this also finds an IPv6 socket that has dialled an IPv4 address
	binary.NativeEndian.PutUint32(request[diagStates:], ^uint32(0))
	binary.BigEndian.PutUint16(request[diagSourcePort:], uint16(from.Port))
	binary.BigEndian.PutUint16(request[diagTargetPort:], uint16(to.Port))
	copy(request[diagSourceAddr:], from.IP.To4())
	copy(request[diagTargetAddr:], to.IP.To4())
	binary.NativeEndian.PutUint64(request[diagCookie:], ^uint64(0)) // INET_DIAG_NOCOOKIE
	reply, err := askSockDiag(message)
	switch {
	case err != nil:
		return 0, fmt.Errorf("the kernel does not say which process owns a socket: %w", err)
	case len(reply) < diagReplyBytes || reply[diagReplyState] == stateListen || binary.NativeEndian.Uint32(reply[diagReplyInode:]) == 0:
		return 0, ErrPeerClosed
	}
	return binary.NativeEndian.Uint32(reply[diagReplyInode:]), nil
}

// askSockDiag returns the kernel's reply to a request for one socket, or nothing if there is no such socket.
func askSockDiag(request []byte) ([]byte, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Sendto(fd, request, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	buffer := make([]byte, 4<<10)
	n, _, err := unix.Recvfrom(fd, buffer, unix.MSG_DONTWAIT) // the kernel has replied when Sendto returns
	if err != nil {
		return nil, err
	}
	if n < unix.NLMSG_HDRLEN+4 {
		return nil, syscall.EBADMSG
	}
	body := buffer[unix.NLMSG_HDRLEN:n]
	if binary.NativeEndian.Uint16(buffer[4:]) != unix.NLMSG_ERROR {
		return body, nil
	}
	if errno := syscall.Errno(-int32(binary.NativeEndian.Uint32(body))); errno != syscall.ENOENT {
		return nil, errno
	}
	return nil, nil
}
