package pgwire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxStartupBytes is the server's MAX_STARTUP_PACKET_LENGTH.
	maxStartupBytes = 10000
	// maxMessageBytes is the most memory that the server can allocate at once, 1 GB.
	maxMessageBytes = 1 << 30
	// tlsHandshake is the first byte of a TLS record that carries a ClientHello.
	tlsHandshake = 0x16
)

var (
	errTLS = errors.New("postgres: the client uses TLS, which the proxy has not offered")
	errGSS = errors.New("postgres: the connection goes on in GSS encryption, which cannot be read; connect with gssencmode=disable")
)

// Split returns the length of the first message in p. Split changes no state. For example, it is Read that records
// that an SSLRequest waits for its answer.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if dir == frame.FromClient {
		switch {
		case p[0] == 0:
			return startupPacketLength(p)
		case p[0] == tlsHandshake:
			return 0, errTLS
		case !isClientMessageType(p[0]):
			return 0, fmt.Errorf("postgres: byte %#x does not begin a client's message", p[0])
		case p[0] == 'B':
			return bindAndExecuteLength(p)
		}
		return typedMessageLength(p)
	}
	if c.pendingEncryptionRequests > 0 {
		switch p[0] {
		case 'N':
			return 1, nil
		case 'S':
			return 0, errTLS
		case 'G':
			return 0, errGSS
		}
	}
	if !isServerMessageType(p[0]) {
		return 0, fmt.Errorf("postgres: byte %#x does not begin a server's message", p[0])
	}
	return typedMessageLength(p)
}

func startupPacketLength(p []byte) (int, error) {
	if len(p) < 4 {
		return 0, nil
	}
	n := binary.BigEndian.Uint32(p)
	if n < 8 || n > maxStartupBytes {
		return 0, fmt.Errorf("postgres: a start-up packet of %d bytes", n)
	}
	return int(n), nil
}

func typedMessageLength(p []byte) (int, error) {
	if len(p) < 5 {
		return 0, nil
	}
	n := binary.BigEndian.Uint32(p[1:])
	if n < 4 || n > maxMessageBytes {
		return 0, fmt.Errorf("postgres: message %q says it has %d bytes", p[0], n)
	}
	return int(n) + 1, nil
}

// bindAndExecuteLength joins a Bind and the Execute after it into one frame. The server takes the snapshot of a SELECT at the
// Bind (PortalStart in tcop/pquery.c). If the proxy delayed only the Execute, the SELECT would not see the commits
// made during the delay. Waiting for the message after a Bind is safe, because the client gets no answer until it
// sends Sync or Flush.
func bindAndExecuteLength(p []byte) (int, error) {
	bind, err := typedMessageLength(p)
	if bind == 0 || err != nil {
		return bind, err
	}
	for at := bind; at < frame.MaxRead; {
		if at >= len(p) {
			return 0, nil
		}
		if p[at] != 'D' && p[at] != 'E' {
			break
		}
		n, err := typedMessageLength(p[at:])
		if n == 0 && err == nil {
			return 0, nil
		}
		if err != nil || at+n > frame.MaxRead {
			break // the next call of Split deals with that message
		}
		if at += n; p[at-n] == 'E' {
			return at, nil
		}
	}
	return bind, nil
}

func isClientMessageType(b byte) bool {
	switch b {
	case 'B', 'C', 'D', 'E', 'F', 'H', 'P', 'Q', 'S', 'X', 'c', 'd', 'f', 'p':
		return true
	}
	return false
}

func isServerMessageType(b byte) bool {
	switch b {
	case '1', '2', '3', 'A', 'C', 'D', 'E', 'G', 'H', 'I', 'K', 'N', 'R', 'S', 'T', 'V', 'W', 'Z', 'c', 'd', 'n', 's', 't', 'v':
		return true
	}
	return false
}
