package tlsend

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func (c *Conn) handshake() error {
	c.socket.beginRecords(c.undecided)
	c.undecided = nil
	encrypted := tls.Server(c.socket, &tls.Config{GetConfigForClient: c.configFor})
	c.mu.Lock()
	c.encrypted = encrypted
	c.mu.Unlock()
	err := encrypted.Handshake()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failure = describeFailure(err)
	return err
}

func (c *Conn) configFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	dialedIP, _, _ := net.SplitHostPort(c.LocalAddr().String())
	certificate, err := c.issue(hello.ServerName, c.host, dialedIP, "localhost")
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		Certificates: []tls.Certificate{*certificate},
		NextProtos:   slices.DeleteFunc(slices.Clone(hello.SupportedProtos), func(name string) bool { return name == "h2" }), // no codec reads HTTP/2
		// A reply then arrives in as few pieces as it does in plain text, and nothing arrives unasked.
		DynamicRecordSizingDisabled: true, SessionTicketsDisabled: true,
	}, nil
}

// Failure says why a client that has begun TLS has ended without sending anything through it, or is "".
func (c *Conn) Failure() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failure
}

// describeFailure goes by the error's text, because crypto/tls does not export its alerts.
func describeFailure(err error) string {
	is := func(target error) bool { return errors.Is(err, target) }
	switch {
	case err == nil, is(net.ErrClosed):
		return ""
	case slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE}, is):
		return frame.LeftAtCertificate
	case strings.HasPrefix(err.Error(), "remote error") && strings.Contains(err.Error(), "certificate"):
		return frame.CertificateRefused
	case strings.HasSuffix(err.Error(), "bad record MAC"): // OpenSSL does not encrypt that alert
		return frame.CertificateRefused
	}
	return frame.HandshakeFailed + ": " + frame.OneLine(err.Error(), frame.MaxErrorTextBytes)
}
