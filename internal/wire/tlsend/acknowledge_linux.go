package tlsend

import (
	"net"

	"golang.org/x/sys/unix"
)

// acknowledgeNow sends the ACK that the kernel would delay by 40 ms. Nothing answers the end of a handshake, and a client without
// TCP_NODELAY keeps its request back until that ACK. It would seem idle meanwhile, and its clock could skip past a timeout.
func acknowledgeNow(client *net.TCPConn) {
	if raw, err := client.SyscallConn(); err == nil { // the next read reports a closed socket
		_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1) })
	}
}
