package server

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"
	"syscall"
	"time"
)

// These constants belong to the kernel's sock_diag interface. See sock_diag(7), linux/sock_diag.h and
// linux/inet_diag.h.
const (
	netlinkSockDiag  = 4
	sockDiagByFamily = 20
	// These are the sizes of inet_diag_req_v2 and inet_diag_msg, and offsets of their fields. Ports are in network
	// byte order.
	requestLength, replyLength                 = 56, 72
	requestStatesOffset, requestPortOffset     = 4, 10
	replyFamilyOffset, replyPortOffset         = 0, 6
	replyRemoteAddressOffset, replyInodeOffset = 24, 68
	tcpEstablishedStateBit                     = 1 << 1
	netlinkTimeout                             = 5 * time.Second
	ipv4AddressLength, ipv6AddressLength       = 4, 16
)

// clientSocketsByNetlink asks the kernel for the inodes of the local sockets that are connected to an address.
func clientSocketsByNetlink(to netip.AddrPort) ([]string, error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_RAW|syscall.SOCK_CLOEXEC, netlinkSockDiag)
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(fd) }()
	timeout := syscall.NsecToTimeval(netlinkTimeout.Nanoseconds())
	if err := syscall.SetsockoptTimeval(fd, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &timeout); err != nil {
		return nil, err
	}
	var all []string
	for _, family := range []byte{syscall.AF_INET, syscall.AF_INET6} { // an IPv6 socket can connect to an IPv4 address
		if err := syscall.Sendto(fd, sockDiagRequest(family, to.Port()), 0, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}); err != nil {
			return nil, err
		}
		inodes, err := readSockDiagDump(fd, to)
		if err != nil {
			return nil, err
		}
		all = append(all, inodes...)
	}
	return all, nil
}

// sockDiagRequest builds a request for the established connections to a port.
func sockDiagRequest(family byte, port uint16) []byte {
	q := make([]byte, syscall.NLMSG_HDRLEN+requestLength)
	binary.NativeEndian.PutUint32(q, uint32(len(q)))
	binary.NativeEndian.PutUint16(q[4:], sockDiagByFamily)
	binary.NativeEndian.PutUint16(q[6:], syscall.NLM_F_REQUEST|syscall.NLM_F_DUMP)
	request := q[syscall.NLMSG_HDRLEN:]
	request[0], request[1] = family, syscall.IPPROTO_TCP
	binary.NativeEndian.PutUint32(request[requestStatesOffset:], tcpEstablishedStateBit)
	binary.BigEndian.PutUint16(request[requestPortOffset:], port)
	return q
}

// readSockDiagDump reads the kernel's replies until the dump ends.
func readSockDiagDump(fd int, to netip.AddrPort) ([]string, error) {
	var all []string
	buffer := make([]byte, 32<<10) // more than the kernel sends at once
	for {
		n, _, err := syscall.Recvfrom(fd, buffer, 0)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			switch m.Header.Type {
			case syscall.NLMSG_DONE:
				return all, nil
			case syscall.NLMSG_ERROR:
				return nil, fmt.Errorf("the kernel refuses to list its sockets")
			case sockDiagByFamily:
				if inode, ok := parseSockDiagMessage(m.Data, to); ok {
					all = append(all, inode)
				}
			}
		}
	}
}

// parseSockDiagMessage returns the inode of one socket, if the socket is connected to the address and has an
// owner.
func parseSockDiagMessage(data []byte, to netip.AddrPort) (inode string, ok bool) {
	if len(data) < replyLength {
		return "", false
	}
	length := ipv4AddressLength
	if data[replyFamilyOffset] == syscall.AF_INET6 {
		length = ipv6AddressLength
	}
	remote, _ := netip.AddrFromSlice(data[replyRemoteAddressOffset : replyRemoteAddressOffset+length])
	number := binary.NativeEndian.Uint32(data[replyInodeOffset:])
	return strconv.FormatUint(uint64(number), 10), number != 0 &&
		remote.Unmap() == to.Addr().Unmap() && binary.BigEndian.Uint16(data[replyPortOffset:]) == to.Port()
}
