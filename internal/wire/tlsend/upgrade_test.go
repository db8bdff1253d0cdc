package tlsend

import (
	"bytes"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/mysqlwire"
	"github.com/outboxtest/outboxtest/internal/wire/natswire"
	"github.com/outboxtest/outboxtest/internal/wire/pgwire"
	"github.com/outboxtest/outboxtest/internal/wire/smtpwire"
)

// play gives an upgrade the client's bytes in pieces, and the server's after each step. It returns what the server may get.
func play(u frame.Upgrade, client, server []byte, pieceBytes int) (toServer []byte, startsTLS bool) {
	for arrived := min(pieceBytes, len(client)); arrived > 0; {
		step := u.FromClient(client[:arrived])
		toServer, client, startsTLS = append(toServer, step.ToServer...), client[step.Consumed:], startsTLS || step.StartsTLS
		if step.IsLast || step.Consumed+len(step.ToServer) == 0 && arrived == len(client) {
			break
		}
		if step.Consumed > 0 {
			u.FromServer(server)
		}
		arrived = min(arrived-step.Consumed+pieceBytes, len(client))
	}
	return append(toServer, client...), startsTLS
}

func FuzzAnUpgradeIgnoresPiecesAndLeavesPlainTextAlone(f *testing.F) {
	for _, client := range []string{
		"\x00\x00\x00\x08\x04\xd2\x16\x30\x00\x00\x00\x08\x04\xd2\x16\x2f", "\x00\x00\x00\x09\x00\x03\x00\x00\x00", "CONNECT {}\r\n", "\x16\x03\x01",
		"EHLO a\r\nstarttls\r\n", "\x04\x00\x00\x01\x00\x0a\x00\x00\x04\x00\x00\x02\x00\x0a\x00\x00\x02\x00\x00\x04a\x00",
	} {
		f.Add([]byte(client), []byte("\x02\x00\x00\x02\x01\x04"))
	}
	f.Fuzz(func(t *testing.T, client, server []byte) {
		for _, codec := range []frame.Upgrader{pgwire.New(), mysqlwire.New(), natswire.New(), smtpwire.New()} {
			codec.OfferTLS().FromServer(server)
			whole, startsTLS := play(codec.OfferTLS(), client, server, len(client))
			if inPieces, _ := play(codec.OfferTLS(), client, server, 1); !bytes.Equal(whole, inPieces) || !startsTLS && !bytes.Equal(whole, client) {
				t.Errorf("%T passes on %q, and in pieces %q", codec, whole, inPieces)
			}
		}
	})
}

func TestSTARTTLSInAMailIsText(t *testing.T) {
	for client, want := range map[string]bool{"EHLO a\r\nSTARTTLS\r\n": true, "EHLO a\r\nMAIL FROM:<a>\r\nRCPT TO:<b>\r\nDATA\r\nSTARTTLS\r\n": false} {
		if _, startsTLS := play(smtpwire.New().OfferTLS(), []byte(client), nil, 1); startsTLS != want {
			t.Errorf("%q starts TLS: %v", client, startsTLS)
		}
	}
}
