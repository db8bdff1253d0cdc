package isolate

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"
)

// peek returns the socket's next byte, and leaves it there. The end of the connection counts as input, with the byte 0.
func peek(socket *net.TCPConn) (first byte, hasInput bool) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, true
	}
	b := make([]byte, 1)
	if raw.Control(func(fd uintptr) {
		for err = unix.EINTR; errors.Is(err, unix.EINTR); {
			_, _, err = unix.Recvfrom(int(fd), b, unix.MSG_PEEK|unix.MSG_DONTWAIT)
		}
	}) != nil {
		return 0, true
	}
	return b[0], !errors.Is(err, unix.EAGAIN)
}
