package proc

import (
	"encoding/binary"
	"net"
	"net/netip"
	"time"

	"github.com/mdlayher/netlink"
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
		found, err := askSockDiag(sockDiagRequest(netlink.Dump, family, 1<<tcpEstablished, to.Port()))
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
func sockDiagRequest(flags netlink.HeaderFlags, family byte, states uint32, port uint16) netlink.Message {
	request := make([]byte, diagRequestBytes)
	request[0], request[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(request[diagStates:], states)
	binary.BigEndian.PutUint16(request[diagTargetPort:], port)
	return netlink.Message{Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | flags}, Data: request}
}

// oneSocketRequest builds a request for the socket between two IPv4 addresses. It also finds an IPv6 socket that has
// dialled an IPv4 address.
func oneSocketRequest(from, to *net.TCPAddr) netlink.Message {
	message := sockDiagRequest(0, unix.AF_INET, ^uint32(0), uint16(to.Port))
	binary.BigEndian.PutUint16(message.Data[diagSourcePort:], uint16(from.Port))
	copy(message.Data[diagSourceAddr:], from.IP.To4())
	copy(message.Data[diagTargetAddr:], to.IP.To4())
	binary.NativeEndian.PutUint64(message.Data[diagCookie:], ^uint64(0)) // INET_DIAG_NOCOOKIE
	return message
}

// askSockDiag sends a request to the kernel, and returns the sockets of its reply.
func askSockDiag(request netlink.Message) (found []socketInfo, _ error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	if err := conn.SetDeadline(time.Now().Add(sockDiagTimeout)); err != nil {
		return nil, err
	}
	replies, err := conn.Execute(request)
	for _, m := range replies {
		if len(m.Data) >= diagReplyBytes {
			found = append(found, parseSocketInfo(m.Data))
		}
	}
	return found, err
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
