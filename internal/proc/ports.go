package proc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// FreePorts are so many ports of the loopback on which nobody listened a moment ago. They are
// below those that systems give to outgoing connections, so that none of them takes one
// while a server starts, or while it is dead.
func FreePorts(n int) (free []int, err error) {
	const lowest, highest, tries = 15000, 30000, 1000
	var held []net.Listener
	defer func() {
		for _, l := range held {
			err = errors.Join(err, l.Close())
		}
	}()
	for range tries {
		port := lowest + rand.IntN(highest-lowest)
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			continue
		}
		held, free = append(held, l), append(free, port)
		if len(free) == n {
			return free, nil
		}
	}
	return nil, fmt.Errorf("find a free port between %d and %d: nearly all are taken", lowest, highest)
}
