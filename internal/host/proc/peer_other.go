//go:build !linux

package proc

import (
	"fmt"
	"net"
	"runtime"
)

// FindPeer returns an error, because this system has no /proc.
func FindPeer(*net.TCPConn, []*Process) (int, error) {
	return 0, fmt.Errorf("%s does not report which process owns a socket: run a single relay, with limits: {replicas: 1}", runtime.GOOS)
}
