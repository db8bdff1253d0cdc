package wire

import (
	"bytes"
	"net"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// tailBytes is short, because a client may write a long frame in pieces.
const tailBytes = 16

// Sent is a client's message that has reached the proxy. The server has not got it yet.
type Sent struct {
	Link       faults.Link
	ConnID     int
	ExchangeID uint64
	Label      string
	ClientPort int
	// Tail holds the last bytes of the message. Under TLS, EncryptedTail holds those of its last record.
	Tail, EncryptedTail []byte
}

// reportSent tells Options.OnSent of an event of the last queued frame.
func (h *connDirection) reportSent(w *queuedFrame, e frame.Event) {
	c := h.conn
	if c.board.options.OnSent == nil {
		return
	}
	end := min(h.queuedBytes, len(h.buffer))
	tail := h.buffer[end-min(end, w.bytesLeftToForward, tailBytes) : end]
	sent := Sent{Link: c.link.name, ConnID: c.id, ExchangeID: e.Exchange, Label: e.Label, ClientPort: c.clientPort(), Tail: bytes.Clone(tail)}
	if plain := c.tlsEnd(); plain != nil {
		sent.EncryptedTail = plain.EncryptedTail(c.clientBytes.received - uint64(len(h.buffer)-end))
	}
	c.board.options.OnSent(sent)
}

func (c *conn) clientPort() int {
	if c.handed == nil {
		return 0
	}
	if addr, ok := c.handed.client.RemoteAddr().(*net.TCPAddr); ok {
		return addr.Port
	}
	return 0
}
