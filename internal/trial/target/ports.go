package target

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// PortPool assigns loopback ports to instances, and never gives one port to two instances at the same time. The jobs of a
// run share one pool.
//
// The pool listens on each port until just before the instance starts. The listener must then be closed, because
// it would block programs that do not set SO_REUSEADDR. It would also accept connections that should be refused.
//
// A JVM needs seconds to open its port, and meanwhile the system could give that port to an outgoing connection of
// the harness. To prevent this, the pool uses ports below the ephemeral range, which the system never assigns by
// itself.
type PortPool struct {
	// rangeStart and rangeEnd are the limits of the pool's port range. The two are equal if the ephemeral range is
	// unknown or leaves too few ports below it. In that case the system chooses the port.
	rangeStart, rangeEnd int

	mu          sync.Mutex
	isPortInUse map[int]bool
}

const (
	// minPort is the lowest port that the pool picks. Most servers have a lower default port.
	minPort = 10240
	// minPortRangeSize is the smallest range from which the pool picks ports itself.
	minPortRangeSize = 2048
	// maxPortTries is the maximum number of ports that the pool tries when it looks for a free port. If all of these
	// ports are busy, the machine has a problem.
	maxPortTries = 100
)

// NewPortPool returns a pool in which no port is in use.
func NewPortPool() *PortPool {
	text, _ := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range") // only Linux has this file
	return newPortPool(string(text))
}

func newPortPool(systemRange string) *PortPool {
	p := &PortPool{rangeStart: minPort, rangeEnd: minPort, isPortInUse: map[int]bool{}}
	if fields := strings.Fields(systemRange); len(fields) == 2 {
		if first, err := strconv.Atoi(fields[0]); err == nil && first-minPort >= minPortRangeSize {
			p.rangeEnd = first
		}
	}
	return p
}

// Take reserves a random port for the named instance. The caller must release the port.
func (p *PortPool) Take(instance string) (*Port, error) {
	var lastErr error
	for range maxPortTries {
		n := 0
		if p.rangeEnd > p.rangeStart {
			n = p.rangeStart + rand.IntN(p.rangeEnd-p.rangeStart)
		}
		listener, err := net.Listen("tcp", loopbackAddress(n))
		if err != nil {
			lastErr = err
			continue
		}
		n = listener.Addr().(*net.TCPAddr).Port
		p.mu.Lock()
		inUse := p.isPortInUse[n]
		p.isPortInUse[n] = true
		p.mu.Unlock()
		if !inUse {
			return &Port{number: n, instanceName: instance, pool: p, listener: listener}, nil
		}
		_ = listener.Close()
	}
	return nil, fmt.Errorf("find a free port on loopback, in %d tries: %w", maxPortTries, lastErr)
}

// Port belongs to one instance for a whole trial, across restarts.
type Port struct {
	number       int
	instanceName string // the instance that uses the port, for error messages
	pool         *PortPool

	mu       sync.Mutex
	listener net.Listener // nil after the instance's first start
}

// String returns the port number.
func (p *Port) String() string { return strconv.Itoa(p.number) }

// FreeBeforeInstanceStart frees the port for the next start of the instance. It returns a *[PortTakenError] if another program listens
// on the port.
func (p *Port) FreeBeforeInstanceStart() error {
	if held, err := p.closeListener(); held {
		return err
	}
	return p.CheckFree()
}

// closeListener closes the listener that reserves the port, and reports whether that listener was still open.
func (p *Port) closeListener() (held bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if held = p.listener != nil; held {
		stopListening(p.listener)
		if err = p.listener.Close(); err != nil {
			err = fmt.Errorf("close the listener on port %d: %w", p.number, err)
		}
	}
	p.listener = nil
	return held, err
}

// stopListening shuts the listener's socket down. Closing it is not enough: a process that another job is starting
// has a copy of every socket until it has loaded its program, and that copy would keep listening.
func stopListening(listener net.Listener) {
	if raw, err := listener.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) }) // only Linux can do that to a listener
	}
}

// CheckFree returns a *[PortTakenError] if a program listens on the port. Call it only while the instance has no
// process.
func (p *Port) CheckFree() error {
	const timeout = time.Second // a listener may be slow, and a free port refuses at once
	conn, err := net.DialTimeout("tcp", loopbackAddress(p.number), timeout)
	if err != nil {
		return nil
	}
	_ = conn.Close()
	return &PortTakenError{Instance: p.instanceName, Port: p.number}
}

// Release returns the port to its pool.
func (p *Port) Release() error {
	_, err := p.closeListener()
	p.pool.mu.Lock()
	defer p.pool.mu.Unlock()
	delete(p.pool.isPortInUse, p.number)
	return err
}

// PortTakenError says that another program listens on the port of an instance. A port conflict is a problem of the
// machine, and not a verdict on the target.
type PortTakenError struct {
	Instance string
	Port     int
}

func (e *PortTakenError) Error() string {
	return fmt.Sprintf("port %d, which was free when it was given to %s, is taken by something that is not %s: another program, or a child that it left behind; see what listens there (ss -ltnp)", e.Port, e.Instance, e.Instance)
}

func loopbackAddress(number int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(number)) }
