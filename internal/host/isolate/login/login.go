// Package login replaces the login that a client sends with the trial's. It works between a proxy and its server, so
// the proxy sees the handshake as the client does, and a fault is injected into it as into any other.
package login

import (
	"errors"
	"io"
	"net"
)

// Account is the login of a trial.
type Account struct {
	User, Password string
	// Database is the name of the database or of the virtual host.
	Database string
}

// Handshake carries the start of a connection between a client and a server, up to the end of the login. It must pass
// on every byte that it reads beyond that end.
type Handshake func(client, server io.ReadWriter) error

// maxMessageBytes limits the size of a message in a handshake.
const maxMessageBytes = 1 << 20

// Wrap returns a connection to the server whose first bytes pass through the handshake. Later bytes go straight to the
// server's socket. If the handshake fails, the connection ends.
func (h Handshake) Wrap(server net.Conn) io.ReadWriteCloser {
	outer, inner := net.Pipe()
	go func() {
		if h(inner, server) != nil {
			_ = server.Close()
		}
		_ = inner.Close()
	}()
	return &conn{handshake: outer, server: server}
}

// conn uses the pipe to the handshake until the handshake closes it.
type conn struct{ handshake, server net.Conn }

func (c *conn) Read(p []byte) (int, error) {
	if n, err := c.handshake.Read(p); !errors.Is(err, io.EOF) {
		return n, err
	}
	return c.server.Read(p)
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.handshake.Write(p)
	if err == nil {
		return n, nil
	}
	rest, err := c.server.Write(p[n:])
	return n + rest, err
}

func (c *conn) Close() error { return errors.Join(c.server.Close(), c.handshake.Close()) }

// readMore appends the next n bytes of r to b.
func readMore(r io.Reader, b []byte, n int) ([]byte, error) {
	if n < 0 || n > maxMessageBytes {
		return nil, errors.New("a message of the handshake has an impossible length")
	}
	b = append(b, make([]byte, n)...)
	_, err := io.ReadFull(r, b[len(b)-n:])
	return b, err
}

func write(w io.Writer, b []byte) error {
	_, err := w.Write(b)
	return err
}
