//go:build !linux

package wire

import (
	"errors"
	"net"
	"net/netip"
)

// blackHole exists only on Linux.
type blackHole struct{}

func openBlackHole(_, _ netip.AddrPort) (*blackHole, error) { return nil, tryBlackHole() }

func openBlackHoleOn(*net.TCPConn) (*blackHole, error) { return nil, tryBlackHole() }

func (*blackHole) close() error { return nil }

func tryBlackHole() error { return errors.New("outboxtest can drop packets only on Linux") }
