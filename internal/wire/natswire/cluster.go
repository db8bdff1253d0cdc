package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// lone makes a server look as if it were of no cluster. A client that has learnt the cluster's
// addresses goes there when its connection breaks, past the proxy. A server tells them again
// whenever they change, so all that it says is followed.
type lone struct {
	edit frame.Editor
	lost bool // the stream cannot be read, and passes as it is
}

var _ frame.Rewriter = (*Conversation)(nil)

// Behind has no use for the proxy's address: a client keeps the one that it was given.
func (c *Conversation) Behind(string) {}

// Rewrite takes the addresses of the cluster out of every INFO.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromServer {
		return p
	}
	return c.lone.edit.Edit(p, c.lone.next)
}

// Rest returns a control line of the server whose end never came.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir != frame.FromServer {
		return nil
	}
	return c.lone.edit.Rest()
}

// next decides on the message at the start of p, as [frame.Editor.Edit] asks.
func (s *lone) next(p []byte) (n int, changed []byte) {
	if s.lost {
		return len(p), nil
	}
	l, err := read(frame.FromServer, p)
	switch {
	case err != nil:
		s.lost = true
		return len(p), nil
	case l.verb == msg || l.verb == hmsg:
		return l.size + l.data + len("\r\n"), nil
	case l.verb == info:
		return l.size, withoutCluster(l.text)
	}
	return l.size, nil
}

// withoutCluster is the line of an INFO with these fields but the addresses; nil where it has none.
func withoutCluster(text []byte) []byte {
	var fields map[string]json.RawMessage
	if !bytes.Contains(text, []byte(`connect_urls"`)) || json.Unmarshal(text, &fields) != nil {
		return nil
	}
	delete(fields, "connect_urls")
	delete(fields, "ws_connect_urls")
	text, err := json.Marshal(fields)
	if err != nil {
		return nil // what was decoded encodes
	}
	return append(append([]byte("INFO "), text...), "\r\n"...)
}
