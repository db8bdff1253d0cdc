// Package tlsend ends a client's TLS in front of a proxy, which then works on plain text as for any other client.
//
// A [Conn] has no goroutine and no second socket. When its Write returns, the bytes are in the client's own socket, so a
// fault keeps its place among the messages, and can still make that socket silent.
package tlsend

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Issuer returns a certificate for the given host names and addresses.
type Issuer func(hosts ...string) (*tls.Certificate, error)

// Conn is the plain text of a connection whose client may choose TLS. One goroutine may read while another writes.
// Close ends the connection as a broken network does, without TLS's notice.
type Conn struct {
	net.Conn
	socket *socket
	issue  Issuer
	host   string

	// Only the reader uses these bytes of the client. The upgrade has yet to decide on the first, and has passed the second.
	undecided, passed []byte

	readBytes, writtenBytes atomic.Uint64
	hasEnded                atomic.Bool
	wakeReader              chan struct{}

	mu               sync.Mutex
	upgrade          frame.Upgrade // nil after its last step
	encrypted        *tls.Conn     // nil while the connection is in plain text
	hasDecryptedData bool
	failure          string
	records          []record
}

// New wraps a client's socket. The host is what the client has dialed, or "". Not every client names it in its handshake.
// Each read from the socket adds one to arrivals.
func New(client *net.TCPConn, host string, issue Issuer, arrivals *atomic.Int64) *Conn {
	return &Conn{Conn: client, socket: &socket{Conn: client, tcp: client, arrivals: arrivals}, issue: issue, host: host, upgrade: frame.DirectTLS{}, wakeReader: make(chan struct{}, 1)}
}

// Socket returns the client's socket.
func (c *Conn) Socket() *net.TCPConn { return c.socket.tcp }

// Rewind gives back all that has been read, once it has shown the protocol. The upgrade applies unless TLS has begun.
func (c *Conn) Rewind(read []byte, upgrade frame.Upgrade) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readBytes.Store(0)
	if c.passed = slices.Concat(read, c.passed); c.encrypted == nil {
		c.undecided, c.passed, c.upgrade = c.passed, nil, upgrade
	}
}

// ExpectTLS makes the handshake at once, for a client that will then wait for its server to speak.
func (c *Conn) ExpectTLS() error {
	c.mu.Lock()
	c.upgrade = nil
	c.mu.Unlock()
	return c.handshake()
}

// HasUnreadText follows [Conn.ExpectTLS], and reports whether Read would return without a wait. The client's first text may have
// come with the end of its handshake, so the socket does not show that.
func (c *Conn) HasUnreadText() bool {
	if len(c.passed) > 0 || c.SetReadDeadline(time.Unix(1, 0)) != nil {
		return true
	}
	defer func() { _ = c.SetReadDeadline(time.Time{}) }() // the next read reports a closed socket
	const maxRecordBytes = 16 << 10
	stream, _ := c.stream()
	text := make([]byte, maxRecordBytes)
	n, err := stream.Read(text)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.passed = text[:n]; n > 0 {
		c.hasDecryptedData = true
		c.rememberRecord(n)
	}
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// stream returns where the plain text comes from and goes to now.
func (c *Conn) stream() (_ io.ReadWriter, isUpgrading bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.encrypted != nil {
		return c.encrypted, c.upgrade != nil
	}
	return c.socket, c.upgrade != nil
}

func (c *Conn) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		switch _, isUpgrading := c.stream(); {
		case len(c.passed) > 0:
			n = copy(p, c.passed)
			c.passed = c.passed[n:]
		case isUpgrading:
			err = c.advanceUpgrade(p)
		default:
			n, err = c.readStream(p)
		}
	}
	if c.readBytes.Add(uint64(n)); err != nil {
		c.hasEnded.Store(true)
	}
	return n, err
}

func (c *Conn) readStream(p []byte) (int, error) {
	stream, _ := c.stream()
	n, err := stream.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.encrypted == nil:
	case n > 0:
		c.hasDecryptedData = true
		c.rememberRecord(n)
	case !c.hasDecryptedData:
		c.failure = describeFailure(err)
	}
	return n, err
}

func (c *Conn) nextStep() (step frame.UpgradeStep) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.undecided) > 0 {
		step = c.upgrade.FromClient(c.undecided)
	}
	if step.IsLast {
		c.upgrade = nil
	}
	return step
}

// advanceUpgrade takes one step, or waits for what the next one needs.
func (c *Conn) advanceUpgrade(scratch []byte) error {
	step := c.nextStep()
	c.undecided, c.passed = c.undecided[step.Consumed:], step.ToServer
	if err := c.writeStream(step.ToClient); err != nil {
		return err
	}
	switch {
	case step.StartsTLS:
		return c.handshake()
	case step.IsLast:
		c.undecided, c.passed = nil, slices.Concat(c.passed, c.undecided)
	case step.AwaitsServer:
		if <-c.wakeReader; c.hasEnded.Load() {
			return net.ErrClosed
		}
	case step.Consumed+len(step.ToServer) == 0:
		n, err := c.readStream(scratch)
		if c.undecided = append(c.undecided, scratch[:n]...); n == 0 {
			return err
		}
	}
	return nil
}

func (c *Conn) Write(p []byte) (int, error) {
	defer c.writtenBytes.Add(uint64(len(p)))
	toClient := p
	c.mu.Lock()
	if c.upgrade != nil {
		toClient = c.upgrade.FromServer(p)
		c.wake()
	}
	c.mu.Unlock()
	if err := c.writeStream(toClient); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (c *Conn) writeStream(p []byte) (err error) {
	if len(p) > 0 {
		stream, _ := c.stream()
		_, err = stream.Write(p)
	}
	return err
}

func (c *Conn) wake() {
	select {
	case c.wakeReader <- struct{}{}:
	default:
	}
}

// CloseWrite tells the client that its server has finished in good order.
func (c *Conn) CloseWrite() error {
	stream, _ := c.stream()
	if encrypted, ok := stream.(*tls.Conn); ok {
		_ = encrypted.CloseWrite() // an unfinished handshake has no such notice
	}
	return c.socket.tcp.CloseWrite()
}

// SetLinger is [net.TCPConn.SetLinger].
func (c *Conn) SetLinger(seconds int) error { return c.socket.tcp.SetLinger(seconds) }

// Close closes the socket.
func (c *Conn) Close() error {
	c.hasEnded.Store(true)
	c.wake()
	return c.Conn.Close()
}

// HasEnded reports whether nothing more will be read.
func (c *Conn) HasEnded() bool { return c.hasEnded.Load() }

// IsBehind reports whether some of the bytes that the socket has received are still to be decrypted, answered or read.
func (c *Conn) IsBehind(received uint64) bool {
	return !c.HasEnded() && received > c.socket.settledBytes.Load()
}

// PlainBytes returns how many bytes Read has returned, and how many Write has finished with.
func (c *Conn) PlainBytes() (read, written uint64) { return c.readBytes.Load(), c.writtenBytes.Load() }
