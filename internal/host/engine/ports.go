package engine

import (
	"maps"
	"net/netip"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

const loopbackIP = "127.0.0.1"

// bindAddress returns the IP address on which container ports are published. This is the loopback address, unless
// the engine is on another machine.
func bindAddress(host string) netip.Addr {
	if addr, err := netip.ParseAddr(host); err == nil && addr.IsLoopback() {
		return addr
	}
	return netip.IPv4Unspecified()
}

// assignPorts replaces each host port that is 0 with a free port. The boolean result is true if at least one port
// was replaced.
func assignPorts(asked map[int]int) (ports map[int]int, chose bool, err error) {
	ports = maps.Clone(asked)
	var unassigned []int
	for inside, hostPort := range asked {
		if hostPort == 0 {
			unassigned = append(unassigned, inside)
		}
	}
	if len(unassigned) == 0 {
		return ports, false, nil
	}
	free, err := proc.FreePorts(len(unassigned))
	for i, port := range free {
		ports[unassigned[i]] = port
	}
	return ports, true, err
}

// isPortTaken reports whether err is a port conflict. The check uses the error's text, because the engine has no
// error code for a port conflict.
func isPortTaken(err error) bool {
	for _, text := range []string{"port is already allocated", "address already in use", "ports are not available"} {
		if strings.Contains(err.Error(), text) {
			return true
		}
	}
	return false
}
