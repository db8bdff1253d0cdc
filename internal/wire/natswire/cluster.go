package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// clusterHider hides the addresses of a cluster from the client. A client that knows them would connect there after a
// broken connection, and bypass the proxy. The server sends them again whenever they change, so every server
// message is checked.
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

// Rest returns a control line of the server whose end never came.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir != frame.FromServer {
		return nil
	}
	return c.hider.edit.Rest()
}

// next decides on the message at the start of p, as [frame.Editor.Edit] asks.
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
