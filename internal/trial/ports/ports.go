// Package ports reserves the loopback ports on which the target's processes listen.
package ports

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Pool hands out ports, never the same port to two instances at a time. The jobs of a run share one pool.
//
// A listener holds each port until just before its instance starts. After that only the number is reserved,
// because our listener would block programs that do not set SO_REUSEADDR, and would accept connections that should
// be refused. A JVM then needs seconds to start, and the harness opens many connections in that time. So the pool
// takes its ports from below the ephemeral range, where the system never picks a port by itself.
type Pool struct {
	// low and high bound the port numbers. They are equal if the ephemeral range is unknown or leaves too few
	// ports below it. The system then chooses the port.
	low, high int

	mu    sync.Mutex
	inUse map[int]bool
}

const (
	// minPort is above the well-known ports of most servers.
	minPort = 10240
	// minRangeSize is the smallest range from which the pool picks ports itself.
	minRangeSize = 2048
	// maxTries limits the search for a free port. If so many ports are busy, the machine has a problem.
	maxTries = 100
)

// NewPool returns a pool in which no port is in use.
func NewPool() *Pool {
	text, _ := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range") // only Linux has this file
	return newPool(string(text))
}

func newPool(systemRange string) *Pool {
	p := &Pool{low: minPort, high: minPort, inUse: map[int]bool{}}
	if fields := strings.Fields(systemRange); len(fields) == 2 {
		if first, err := strconv.Atoi(fields[0]); err == nil && first-minPort >= minRangeSize {
			p.high = first
		}
	}
	return p
}

// Take reserves a random port for the named instance. The caller must release the port.
func (p *Pool) Take(instance string) (*Port, error) {
	var lastErr error
	for range maxTries {
		n := 0
		if p.high > p.low {
			n = p.low + rand.IntN(p.high-p.low)
		}
		listener, err := net.Listen("tcp", loopback(n))
		if err != nil {
			lastErr = err
			continue
		}
		n = listener.Addr().(*net.TCPAddr).Port
		p.mu.Lock()
		inUse := p.inUse[n]
		p.inUse[n] = true
		p.mu.Unlock()
		if !inUse {
			return &Port{number: n, instance: instance, pool: p, listener: listener}, nil
		}
		_ = listener.Close()
	}
	return nil, fmt.Errorf("find a free port on loopback, in %d tries: %w", maxTries, lastErr)
}

// Port belongs to one instance for a whole trial, across restarts.
type Port struct {
	number   int
	instance string // the name of the port's user, for errors
	pool     *Pool

	mu       sync.Mutex
	listener net.Listener // nil after the instance's first start
}

// String returns the port number.
func (p *Port) String() string { return strconv.Itoa(p.number) }

// Vacate frees the port for the next start of the instance. It returns a *[TakenError] if another program listens
// on the port.
func (p *Port) Vacate() error {
	if held, err := p.closeListener(); held {
		return err
	}
	return p.CheckFree()
}

// closeListener closes our listener, and reports whether the port still had one.
func (p *Port) closeListener() (held bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if held = p.listener != nil; held {
		if err = p.listener.Close(); err != nil {
			err = fmt.Errorf("close the listener on port %d: %w", p.number, err)
		}
	}
	p.listener = nil
	return held, err
}

// CheckFree returns a *[TakenError] if a program listens on the port. Call it only while the instance has no
// process.
func (p *Port) CheckFree() error {
	const timeout = time.Second // a listener may be slow, and a free port refuses at once
	conn, err := net.DialTimeout("tcp", loopback(p.number), timeout)
	if err != nil {
		return nil
	}
	_ = conn.Close()
	return &TakenError{Instance: p.instance, Port: p.number}
}

// Release returns the port to its pool.
func (p *Port) Release() error {
	_, err := p.closeListener()
	p.pool.mu.Lock()
	defer p.pool.mu.Unlock()
	delete(p.pool.inUse, p.number)
	return err
}

// TakenError says that another program listens on the port of an instance. That is a problem of the machine, and
// not a verdict on the target.
type TakenError struct {
	Instance string
	Port     int
}

func (e *TakenError) Error() string {
	return fmt.Sprintf("port %d, which was free when it was given to %s, is taken by something that is not %s: another program, or a child that it left behind; see what listens there (ss -ltnp)", e.Port, e.Instance, e.Instance)
}

func loopback(number int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(number)) }
