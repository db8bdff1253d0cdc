package pgwire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// OfferTLS implements [frame.Upgrader].
func (*Conversation) OfferTLS() frame.Upgrade { return upgrade{} }

// upgrade accepts an SSLRequest, and the handshake of a client with sslnegotiation=direct.
type upgrade struct{ frame.DirectTLS }

func (u upgrade) FromClient(p []byte) frame.UpgradeStep {
	const asksForTLS, asksForGSS = "\x00\x00\x00\x08\x04\xd2\x16\x2f", "\x00\x00\x00\x08\x04\xd2\x16\x30"
	switch start := string(p[:min(len(p), len(asksForTLS))]); {
	case start == asksForTLS:
		return frame.UpgradeStep{Consumed: len(start), ToClient: []byte("S"), StartsTLS: true, IsLast: true}
	case start == asksForGSS: // the server declines, and the client may then ask for TLS
		return frame.UpgradeStep{Consumed: len(start), ToServer: []byte(start)}
	case strings.HasPrefix(asksForTLS, start):
		return frame.UpgradeStep{}
	}
	return u.DirectTLS.FromClient(p)
}
