package smtpwire

import (
	"bytes"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// OfferTLS implements [frame.Upgrader].
func (*Conversation) OfferTLS() frame.Upgrade { return upgrade{} }

// upgrade offers STARTTLS (RFC 3207) until the first mail begins, whose data may hold that word too.
type upgrade struct{}

func (upgrade) FromClient(p []byte) frame.UpgradeStep {
	if frame.BeginsTLS(p) || len(p) >= maxFrameBytes { // the greeting has gone out in plain text, so the codec says what is wrong
		return frame.UpgradeStep{IsLast: true}
	}
	line := p[:bytes.IndexByte(p, '\n')+1]
	switch verb, _, _ := strings.Cut(strings.TrimSpace(string(line)), " "); strings.ToUpper(verb) {
	case "STARTTLS":
		return frame.UpgradeStep{Consumed: len(line), ToClient: []byte("220 2.0.0 Ready to start TLS" + lineEnd), StartsTLS: true, IsLast: true}
	case "MAIL":
		return frame.UpgradeStep{IsLast: true}
	}
	return frame.UpgradeStep{Consumed: len(line), ToServer: line}
}

// FromServer knows the reply to EHLO as the only one with several lines.
func (upgrade) FromServer(p []byte) []byte {
	if !bytes.HasPrefix(p, []byte("250-")) {
		return p
	}
	firstLineEnd := bytes.IndexByte(p, '\n') + 1
	return slices.Concat(p[:firstLineEnd], []byte("250-STARTTLS"+lineEnd), p[firstLineEnd:])
}
