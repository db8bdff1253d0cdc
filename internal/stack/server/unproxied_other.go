//go:build !linux

package server

import (
	"fmt"
	"net/netip"
	"runtime"
)

func foreignClients(netip.AddrPort) ([]string, error) {
	return nil, fmt.Errorf("%s does not say whose a socket is: %w", runtime.GOOS, ErrUnknown)
}
