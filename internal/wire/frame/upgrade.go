package frame

// Upgrader is a codec whose protocol agrees on TLS in plain text. A client of any other protocol begins with the handshake.
type Upgrader interface {
	// OfferTLS is called at most once, before any traffic. The result shares no state with the codec.
	OfferTLS() Upgrade
}

// Upgrade plays the server's part in agreeing on TLS. It stands between the client and the codec, so that the codec and the
// server see a client that has never asked. It is not safe for concurrent use.
type Upgrade interface {
	// FromClient decides on the start of p, which is not empty. The zero step asks for more bytes.
	FromClient(p []byte) UpgradeStep
	// FromServer returns what the client gets for p, which holds whole frames. It does not change p.
	FromServer(p []byte) []byte
}

// UpgradeStep says what to do with a client's bytes, in the order of its fields.
type UpgradeStep struct {
	// Consumed is the number of bytes that ToServer replaces.
	Consumed           int
	ToServer, ToClient []byte
	// StartsTLS means that the client's next bytes are its handshake.
	StartsTLS bool
	// AwaitsServer means that only the server's next frame can bring the next step.
	AwaitsServer bool
	// IsLast means that all further bytes pass unchanged, in both directions.
	IsLast bool
}

// BeginsTLS reports whether a client's first bytes are those of a TLS handshake. No protocol of a proxy begins like that.
func BeginsTLS(p []byte) bool {
	const handshakeRecord = 0x16
	return len(p) > 0 && p[0] == handshakeRecord
}

// DirectTLS is the [Upgrade] for a client that begins with the handshake, or else stays in plain text.
type DirectTLS struct{}

// FromClient implements [Upgrade].
func (DirectTLS) FromClient(p []byte) UpgradeStep {
	return UpgradeStep{StartsTLS: BeginsTLS(p), IsLast: true}
}

// FromServer implements [Upgrade].
func (DirectTLS) FromServer(p []byte) []byte { return p }

// These texts begin the reason why a client that has begun TLS has sent nothing through it.
const (
	// CertificateRefused is known from the client's alert.
	CertificateRefused = "the client refused the certificate"
	// LeftAtCertificate is how Node refuses a certificate, but also how a health check ends.
	LeftAtCertificate = "the client hung up when it had got the certificate"
	// HandshakeFailed stands for every other reason.
	HandshakeFailed = "the TLS handshake failed"
)
