package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"
)

// ErrTLSRequired means that an external server accepts no connection without TLS.
var ErrTLSRequired = errors.New("outboxtest's proxies speak TLS only to the target, and plain text to the servers")

// TLSRequiredError returns the error for an external server that demands TLS. The evidence may be nil.
func TLSRequiredError(name, addr string, evidence error) error {
	seen := ""
	if evidence != nil {
		seen = " (" + evidence.Error() + ")"
	}
	return fmt.Errorf("%s at %s refuses connections without TLS%s; %w: let the server accept plain connections from this machine, or leave its URL out, so that outboxtest starts a server of its own",
		name, addr, seen, ErrTLSRequired)
}

// SpeaksTLS reports whether the server at addr answers a TLS handshake with a certificate. Some ports take
// connections both with and without TLS, so the result alone does not show that the server demands TLS.
func SpeaksTLS(ctx context.Context, addr string) bool {
	const timeout = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := new(tls.Dialer).DialContext(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // nothing was sent
		return true
	}
	return IsCertificateError(err)
}

// IsCertificateError reports whether a server has shown a TLS certificate that this machine does not trust.
func IsCertificateError(err error) bool {
	_, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return ok
}
