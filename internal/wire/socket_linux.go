package wire

import (
	"net"

	"golang.org/x/sys/unix"
)

// countBytesOn returns zeros for a nil socket.
func countBytesOn(socket *net.TCPConn) (counts byteCounts) {
	if socket == nil {
		return counts
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { counts = countBytesOf(int(fd)) }) // a closed socket has no counts
	}
	return counts
}

func countBytesOf(fd int) byteCounts {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return byteCounts{}
	}
	sent := info.Bytes_sent - info.Bytes_retrans + uint64(info.Notsent_bytes)
	// The window is the newer field. So it shows that a count of 0 is true, as it is before a server's greeting.
	return byteCounts{received: info.Bytes_received, sent: sent, isSentKnown: sent > 0 || info.Snd_wnd > 0}
}
