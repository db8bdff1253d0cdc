//go:build !linux

package wire

// newByteCounter knows no counts. Only Linux has a clock that skips.
func (*conn) newByteCounter() func() byteCounts { return func() byteCounts { return byteCounts{} } }
