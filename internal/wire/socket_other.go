//go:build !linux

package wire

import "net"

// newByteCounter knows no counts. Only Linux has a clock that skips.
func (*conn) newByteCounter() func() byteCounts { return func() byteCounts { return byteCounts{} } }

func countBytesOn(*net.TCPConn) byteCounts { return byteCounts{} }
