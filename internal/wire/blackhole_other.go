//go:build !linux

package wire

import (
	"errors"
	"net"
)

// blackHole exists only on Linux.
type blackHole struct{}

func openBlackHoleOn(*net.TCPConn) (*blackHole, error) { return nil, tryBlackHole() }

func (*blackHole) close() error { return nil }

func tryBlackHole() error { return errors.New("outboxtest can drop packets only on Linux") }
