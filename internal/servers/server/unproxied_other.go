//go:build !linux

package server

import (
	"fmt"
	"net/netip"
	"runtime"
)

func otherClientProcessNames(netip.AddrPort) ([]string, error) {
	return nil, fmt.Errorf("%s does not report which process owns a socket: %w", runtime.GOOS, ErrUnknown)
}
