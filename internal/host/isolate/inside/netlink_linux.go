package inside

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// loopbackIndex is the index of the only interface in a new network namespace.
const loopbackIndex = 1

// netlinkMessage is a request to the kernel, as netlink(7) describes it.
type netlinkMessage struct {
	kind, flags uint16
	// header is the fixed structure that comes before the attributes.
	header     any
	attributes []byte
}

// attribute encodes one attribute, whose value is the parts in a row.
func attribute(kind uint16, parts ...[]byte) []byte {
	value := slices.Concat(parts...)
	b := binary.NativeEndian.AppendUint16(nil, uint16(unix.SizeofNlAttr+len(value)))
	b = append(binary.NativeEndian.AppendUint16(b, kind), value...)
	return append(b, make([]byte, -len(b)&(unix.NLA_ALIGNTO-1))...)
}

// askKernel sends the messages at once, and returns the first error. The kernel handles them during the write, so its
// answers are there without a wait.
func askKernel(protocol int, messages ...netlinkMessage) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return err
	}
	// The socket stays open until the keeper exits, because closing one of nftables waits for the kernel's next grace period.
	var batch []byte
	for _, m := range messages {
		body, _ := binary.Append(nil, binary.NativeEndian, m.header) // a structure of a fixed size always encodes
		body = append(body, m.attributes...)
		batch, _ = binary.Append(batch, binary.NativeEndian, unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: m.kind, Flags: m.flags | unix.NLM_F_REQUEST})
		batch = append(batch, body...)
	}
	if err := unix.Sendto(fd, batch, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	// No message asks for an acknowledgement, so the kernel answers only with errors.
	answer := make([]byte, os.Getpagesize())
	n, _, err := unix.Recvfrom(fd, answer, unix.MSG_DONTWAIT)
	switch {
	case errors.Is(err, unix.EAGAIN):
		return nil
	case err != nil:
		return err
	case n < unix.SizeofNlMsghdr+4:
		return unix.EBADMSG
	}
	return syscall.Errno(-int32(binary.NativeEndian.Uint32(answer[unix.SizeofNlMsghdr:])))
}

// OwnAddr is a private address for the namespace of a keeper. Some generators of ids, such as Sonyflake, derive a machine's number
// from one, so two instances should not share it.
func OwnAddr(pid int) []byte { return []byte{10, 213, byte(pid >> 8), byte(pid)} }

func configureLoopback() error {
	return askKernel(unix.NETLINK_ROUTE,
		netlinkMessage{kind: unix.RTM_NEWLINK, header: unix.IfInfomsg{Index: loopbackIndex, Flags: unix.IFF_UP, Change: unix.IFF_UP}},
		netlinkMessage{
			kind: unix.RTM_NEWADDR, flags: unix.NLM_F_CREATE, header: unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: 32, Index: loopbackIndex},
			attributes: attribute(unix.IFA_LOCAL, OwnAddr(os.Getpid())),
		})
}

// makeAllAddressesLocal does what `ip route add local default dev lo` does.
func makeAllAddressesLocal(family uint8) error {
	return askKernel(unix.NETLINK_ROUTE, netlinkMessage{
		kind: unix.RTM_NEWROUTE, flags: unix.NLM_F_CREATE,
		header:     unix.RtMsg{Family: family, Table: unix.RT_TABLE_LOCAL, Protocol: unix.RTPROT_BOOT, Scope: unix.RT_SCOPE_HOST, Type: unix.RTN_LOCAL},
		attributes: attribute(unix.RTA_OIF, binary.NativeEndian.AppendUint32(nil, loopbackIndex)),
	})
}
