package amqpwire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These are the AMQP frame types.
const (
	methodFrame    = 1
	headerFrame    = 2
	bodyFrame      = 3
	heartbeatFrame = 8
)

const (
	// framePrefixLength is the total length of the three fields before a payload: type, channel and size.
	framePrefixLength = 7
	// frameEnd is the byte after a payload.
	frameEnd = 0xCE
	// maxPayloadBytes is the size of the largest message that RabbitMQ accepts. Without a frame-max limit, one frame
	// can hold a whole message.
	maxPayloadBytes = 512 << 20
	// protocolHeaderLength is the length of a protocol header, which consists of the letters "AMQP" and four
	// version bytes.
	protocolHeaderLength = 8
	// tlsHandshake is the first byte of a TLS record that carries a ClientHello.
	tlsHandshake = 0x16
)

var errTLS = errors.New("amqp: the client uses TLS, which the proxy has not offered")

// Split returns the length of the first frame in p. If the whole frame has arrived, Split also checks its end
// byte. Split keeps no state.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	switch p[0] {
	case 'A':
		return splitProtocolHeader(dir, p)
	case tlsHandshake:
		return 0, errTLS
	case methodFrame, headerFrame, bodyFrame, heartbeatFrame:
	default:
		return 0, fmt.Errorf("amqp: %.20q begins no frame", p)
	}
	if len(p) < framePrefixLength {
		return 0, nil
	}
	size := binary.BigEndian.Uint32(p[3:])
	if size > maxPayloadBytes {
		return 0, fmt.Errorf("amqp: a frame of %d bytes", size)
	}
	n := framePrefixLength + int(size) + 1
	if len(p) >= n && p[n-1] != frameEnd {
		return 0, fmt.Errorf("amqp: a frame of type %d ends with %#x", p[0], p[n-1])
	}
	return n, nil
}

// splitProtocolHeader returns the length of a protocol header. It checks the version only in a client's header,
// because a server sends a header only to reject the client's version.
func splitProtocolHeader(dir frame.Direction, p []byte) (int, error) {
	if n := min(len(p), 4); string(p[:n]) != "AMQP"[:n] {
		return 0, fmt.Errorf("amqp: %.20q begins no frame", p)
	}
	if len(p) < protocolHeaderLength {
		return 0, nil
	}
	if dir == frame.FromClient {
		switch version := string(p[4:protocolHeaderLength]); version {
		case "\x00\x00\x09\x01", "\x01\x01\x00\x09":
		default:
			return 0, fmt.Errorf("amqp: the client speaks version %s; only 0-9-1 can be read", formatProtocolVersion(p))
		}
	}
	return protocolHeaderLength, nil
}

// formatProtocolVersion returns the version in a protocol header, written as in the specification.
func formatProtocolVersion(p []byte) string {
	if p[5] == 1 && p[6] == 0 && p[7] == 0 {
		return "1.0" // in AMQP 1.0, the first number is a protocol id and not part of the version
	}
	return fmt.Sprintf("%d-%d-%d", p[5], p[6], p[7])
}

// parsedFrame holds the header fields and the payload of one AMQP frame.
type parsedFrame struct {
	frameType   byte
	channel     uint16
	payloadSize int    // the full length of the payload
	payload     []byte // truncated for a frame longer than [frame.MaxRead]
}

func parseFrame(f []byte) (p parsedFrame, err error) {
	if len(f) <= framePrefixLength {
		return p, fmt.Errorf("amqp: %.20q is no whole frame", f)
	}
	p.frameType, p.channel = f[0], binary.BigEndian.Uint16(f[1:])
	p.payloadSize = int(binary.BigEndian.Uint32(f[3:]))
	p.payload = f[framePrefixLength:]
	switch {
	case len(p.payload) > p.payloadSize:
		p.payload = p.payload[:p.payloadSize]
	case len(f) < frame.MaxRead:
		return p, fmt.Errorf("amqp: %.20q is no whole frame", f)
	}
	return p, nil
}
