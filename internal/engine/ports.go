package engine

import (
	"maps"
	"net/netip"
	"strings"

	"github.com/outboxtest/outboxtest/internal/proc"
)

const loopback = "127.0.0.1"

// bindTo is the address that ports are opened at: the loopback, unless the engine is
// elsewhere.
func bindTo(host string) netip.Addr {
	if addr, err := netip.ParseAddr(host); err == nil && addr.IsLoopback() {
		return addr
	}
	return netip.IPv4Unspecified()
}

// choose replaces each host port that is 0 with a free port, and reports whether there was any.
func choose(asked map[int]int) (ports map[int]int, chose bool, err error) {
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

// portTaken reads an engine's refusal to start: it has no code for that.
func portTaken(err error) bool {
	for _, text := range []string{"port is already allocated", "address already in use", "ports are not available"} {
		if strings.Contains(err.Error(), text) {
			return true
		}
	}
	return false
}
