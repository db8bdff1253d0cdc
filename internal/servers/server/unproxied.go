package server

import (
	"fmt"
	"net"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// UnproxiedConnections lists the connections that other processes have to a local server. Each entry has the form
// "a connection to the broker by NAME", with the name of the process. The proxies and the harness's own clients
// run in this process, so every connection in the list has bypassed the proxies. On systems other than Linux the
// error wraps ErrUnknown.
func UnproxiedConnections(addr string, noun brokers.Noun) ([]string, error) {
	to, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("list the connections to %s: %w", addr, err)
	}
	names, err := otherClientProcessNames(to.AddrPort())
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
		list = append(list, "a connection to "+noun.The()+" by "+name)
	}
	return list, nil
}
