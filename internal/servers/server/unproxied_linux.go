package server

import (
	"net/netip"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

const (
	// A socket counts as another process's socket only if it appears in socketScanCount consecutive scans. One scan is
	// not enough, because a newly forked child holds the harness's own sockets for a moment.
	socketScanCount    = 4
	socketScanInterval = 5 * time.Millisecond
)

// otherClientProcessNames returns the name of the process behind each connection to an address, except the connections of
// this process. A name is empty if it cannot be read.
func otherClientProcessNames(to netip.AddrPort) ([]string, error) {
	var suspects []proc.Socket
	for scan := range socketScanCount {
		if scan > 0 {
			time.Sleep(socketScanInterval)
		}
		// List the connections first and this process's sockets second. With this order, a socket that this
		// process opens between the two steps is not mistaken for another process's socket. A socket that this
		// process closes between the steps no longer appears in the next scan.
		sockets, err := proc.SocketsConnectedTo(to)
		if err != nil {
			return nil, err
		}
		if scan > 0 {
			sockets = slices.DeleteFunc(sockets, func(s proc.Socket) bool { return !slices.Contains(suspects, s) })
		}
		ownSockets, err := proc.OwnSockets()
		if err != nil {
			return nil, err
		}
		suspects = slices.DeleteFunc(sockets, func(s proc.Socket) bool { return slices.Contains(ownSockets, s) })
		if len(suspects) == 0 {
			return nil, nil
		}
	}
	names := proc.OwnerNames(suspects) // this is slow, so the connections are checked again afterwards
	stillOpen, err := proc.SocketsConnectedTo(to)
	if err != nil {
		return nil, err
	}
	var clients []string
	for i, name := range names {
		if slices.Contains(stillOpen, suspects[i]) {
			clients = append(clients, name)
		}
	}
	return clients, nil
}
