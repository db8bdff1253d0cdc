package kafkawire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// sizeFieldLength is the length of the size field at the start of every message.
	sizeFieldLength = 4
	// maxMessageBytes is larger than any message that a broker accepts or sends by default. The defaults are 100 MiB for
	// socket.request.max.bytes and 55 MiB for fetch.max.bytes.
	maxMessageBytes = 1 << 28
	// These are the minimum lengths of a request and a response. A request has at least an API key, a version and
	// a correlation id. A response has at least a correlation id.
	minRequestBytes  = sizeFieldLength + 8
	minResponseBytes = sizeFieldLength + 4
)

var errTLS = errors.New("kafka: the client uses TLS, which the proxy has not offered")

// Split returns the length of the first message in p. It reads only the size field.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	if c.addressRewriter.proxyAddressErr != nil {
		return 0, c.addressRewriter.proxyAddressErr
	}
	return messageLength(dir, p)
}

// messageLength returns the length of the message at the start of p, including its size field, or 0 if p is too short.
func messageLength(dir frame.Direction, p []byte) (int, error) {
	if len(p) < sizeFieldLength {
		return 0, nil
	}
	// These bytes begin a TLS handshake or alert record of version 3.x.
	if (p[0] == 0x16 || p[0] == 0x15) && p[1] == 3 {
		return 0, errTLS
	}
	least := minRequestBytes
	if dir == frame.FromServer {
		least = minResponseBytes
	}
	size := binary.BigEndian.Uint32(p)
	if size > maxMessageBytes || int(size)+sizeFieldLength < least {
		return 0, fmt.Errorf("kafka: %.8q begins no message: its size would be %d", p, size)
	}
	return int(size) + sizeFieldLength, nil
}
