//go:build !linux

package tlsend

import "net"

// acknowledgeNow does nothing, because the clock skips only on Linux.
func acknowledgeNow(*net.TCPConn) {}
