package proc

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// These are the sizes of inet_diag_req_v2 and inet_diag_msg, and offsets of their fields. Ports are in network byte
// order. See sock_diag(7).
const (
	diagRequestBytes, diagReplyBytes           = 56, 72
	diagStates, diagSourcePort, diagTargetPort = 4, 8, 10
	diagSourceAddr, diagTargetAddr, diagCookie = 12, 28, 48

	diagReplyFamily, diagReplyState, diagReplyInode = 0, 1, 68
	diagReplyTargetPort, diagReplyTargetAddr        = 6, 24
)

// These are the kernel's numbers for two states of a TCP socket.
const tcpEstablished, tcpListen = 1, 10

const sockDiagTimeout = 5 * time.Second

// socketInfo is what the kernel says about one socket.
type socketInfo struct {
	socket Socket // 0 if the socket no longer has an owner
	state  byte
	remote netip.AddrPort
}

// connectedSocketsByNetlink does the same as [SocketsConnectedTo], and asks the kernel.
func connectedSocketsByNetlink(to netip.AddrPort) (all []Socket, err error) {
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} { // an IPv6 socket can connect to an IPv4 address
		found, err := askSockDiag(sockDiagRequest(unix.NLM_F_DUMP, family, 1<<tcpEstablished, to.Port()))
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			if s.socket != 0 && s.remote == netip.AddrPortFrom(to.Addr().Unmap(), to.Port()) {
				all = append(all, s.socket)
			}
		}
	}
	return all, nil
}

// sockDiagRequest builds a request for TCP sockets that lead to a port. The parameter states has a bit for each state.
func sockDiagRequest(flags uint16, family byte, states uint32, port uint16) []byte {
	message := make([]byte, unix.NLMSG_HDRLEN+diagRequestBytes)
	binary.NativeEndian.PutUint32(message, uint32(len(message)))
	binary.NativeEndian.PutUint16(message[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(message[6:], unix.NLM_F_REQUEST|flags)
	request := message[unix.NLMSG_HDRLEN:]
	request[0], request[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(request[diagStates:], states)
	binary.BigEndian.PutUint16(request[diagTargetPort:], port)
	return message
}

// oneSocketRequest builds a request for the socket between two IPv4 addresses. It also finds an IPv6 socket that has
// dialled an IPv4 address.
func oneSocketRequest(from, to *net.TCPAddr) []byte {
	message := sockDiagRequest(0, unix.AF_INET, ^uint32(0), uint16(to.Port))
	request := message[unix.NLMSG_HDRLEN:]
	binary.BigEndian.PutUint16(request[diagSourcePort:], uint16(from.Port))
	copy(request[diagSourceAddr:], from.IP.To4())
	copy(request[diagTargetAddr:], to.IP.To4())
	binary.NativeEndian.PutUint64(request[diagCookie:], ^uint64(0)) // INET_DIAG_NOCOOKIE
	return message
}

// askSockDiag sends a request to the kernel, and returns the sockets of its reply.
func askSockDiag(request []byte) (found []socketInfo, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, new(unix.NsecToTimeval(sockDiagTimeout.Nanoseconds()))); err != nil {
		return nil, err
	}
	if err := unix.Sendto(fd, request, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	buffer := make([]byte, 32<<10) // more than the kernel sends at once
	for {
		n, _, err := unix.Recvfrom(fd, buffer, 0)
		if errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			switch {
			case m.Header.Type == unix.NLMSG_DONE:
				return found, nil
			case m.Header.Type == unix.NLMSG_ERROR && len(m.Data) >= 4:
				return nil, syscall.Errno(-int32(binary.NativeEndian.Uint32(m.Data)))
			case m.Header.Type == unix.SOCK_DIAG_BY_FAMILY && len(m.Data) >= diagReplyBytes:
				found = append(found, parseSocketInfo(m.Data))
			}
			if binary.NativeEndian.Uint16(request[6:])&unix.NLM_F_DUMP == 0 { // only a dump has several messages
				return found, nil
			}
		}
	}
}

func parseSocketInfo(reply []byte) socketInfo {
	length := net.IPv4len
	if reply[diagReplyFamily] == unix.AF_INET6 {
		length = net.IPv6len
	}
	addr, _ := netip.AddrFromSlice(reply[diagReplyTargetAddr:][:length]) // both lengths are valid
	return socketInfo{
		socket: Socket(binary.NativeEndian.Uint32(reply[diagReplyInode:])), state: reply[diagReplyState],
		remote: netip.AddrPortFrom(addr.Unmap(), binary.BigEndian.Uint16(reply[diagReplyTargetPort:])),
	}
}
