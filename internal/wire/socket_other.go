//go:build !linux

package wire

import "net"

// countBytesOn knows no counts. Only Linux has a clock that skips.
func countBytesOn(*net.TCPConn) byteCounts { return byteCounts{} }
