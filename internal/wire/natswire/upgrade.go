package natswire

import (
	"bytes"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// OfferTLS implements [frame.Upgrader].
func (*Conversation) OfferTLS() frame.Upgrade { return upgrade{} }

// upgrade greets as a server with allow_non_tls does, which leaves the choice to the client.
type upgrade struct{ frame.DirectTLS }

func (upgrade) FromServer(p []byte) []byte {
	if fields, isGreeting := bytes.CutPrefix(p, []byte(`INFO {"`)); isGreeting {
		return append([]byte(`INFO {"tls_available":true,"`), fields...)
	}
	return p
}
