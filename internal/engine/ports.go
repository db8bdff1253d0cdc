package engine

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"strconv"
	"strings"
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

// choose returns the ports with a free one wherever any will do, and says whether it
// chose one. They are below those that systems give to outgoing connections, so that
// none of them takes one while the container is dead.
func choose(asked map[int]int) (ports map[int]int, chose bool, err error) {
	const lowest, highest, tries = 15000, 30000, 1000
	ports = map[int]int{}
	taken := map[int]bool{}
	for inside, here := range asked {
		for try := 0; here == 0; try++ {
			if try == tries {
				return nil, true, fmt.Errorf("find a port between %d and %d: nearly all are taken", lowest, highest)
			}
			port := lowest + rand.IntN(highest-lowest)
			l, err := net.Listen("tcp", net.JoinHostPort(loopback, strconv.Itoa(port)))
			if err == nil && l.Close() == nil && !taken[port] {
				here, chose = port, true
			}
		}
		ports[inside], taken[here] = here, true
	}
	return ports, chose, nil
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
