package server

import (
	"fmt"
	"net"
)

// Strangers are the connections to the server at host:port, which runs on this
// machine, whose clients are not this process, each as "a connection to the broker
// by ..." and the name of its process. Our proxies and our own connections are
// sockets of this process, so whoever is told here has gone past them. It wraps
// ErrUnknown where the system does not let us know: everywhere but on Linux.
func Strangers(addr string) ([]string, error) {
	to, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("list the connections to %s: %w", addr, err)
	}
	names, err := strangers(to.AddrPort())
	if err != nil {
		return nil, fmt.Errorf("list the connections to %s: %w", addr, err)
	}
	var list []string
	for _, name := range names {
		if name == "" {
			name = "a process without a name"
		} else {
			name = fmt.Sprintf("%q", name)
		}
		list = append(list, "a connection to the broker by "+name)
	}
	return list, nil
}
