package proc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// FreePorts returns n loopback ports that were free a moment ago. The ports are below the ephemeral port range. An
// outgoing connection therefore cannot take a server's port while that server is starting or is down.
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
