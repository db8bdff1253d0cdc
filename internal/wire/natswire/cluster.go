package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// clusterHider hides the addresses of a NATS cluster from the client. Otherwise the client could reconnect to one
// of these addresses and bypass the proxy. The server resends the addresses whenever they change, so clusterHider
// checks every server message.
type clusterHider struct {
	edit        frame.Editor
	undecodable bool // the stream cannot be decoded, and passes unchanged
}

var _ frame.Rewriter = (*Conversation)(nil)

// SetProxyAddress ignores the proxy's address, because a NATS client keeps the address that it was given.
func (c *Conversation) SetProxyAddress(string) {}

// Rewrite takes the addresses of the cluster out of every INFO.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromServer {
		return p
	}
	return c.hider.edit.Edit(p, c.hider.next)
}

// Rest returns the buffered start of an incomplete control line from the server.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir != frame.FromServer {
		return nil
	}
	return c.hider.edit.Rest()
}

// next is the callback for [frame.Editor.Edit]. It returns the length of the first message in p and its
// replacement, if any.
func (s *clusterHider) next(p []byte) (n int, changed []byte) {
	if s.undecodable {
		return len(p), nil
	}
	l, err := parseControlLine(frame.FromServer, p)
	switch {
	case err != nil:
		s.undecodable = true
		return len(p), nil
	case l.verb == msg || l.verb == hmsg:
		return l.size + l.data + len("\r\n"), nil
	case l.verb == info:
		return l.size, withoutCluster(l.text)
	}
	return l.size, nil
}

// withoutCluster returns the INFO line without the cluster's addresses, or nil if it has none.
func withoutCluster(text []byte) []byte {
	var fields map[string]json.RawMessage
	if !bytes.Contains(text, []byte(`connect_urls"`)) || json.Unmarshal(text, &fields) != nil {
		return nil
	}
	delete(fields, "connect_urls")
	delete(fields, "ws_connect_urls")
	text, err := json.Marshal(fields)
	if err != nil {
		return nil // cannot happen for fields that were just decoded
	}
	return append(append([]byte("INFO "), text...), "\r\n"...)
}
