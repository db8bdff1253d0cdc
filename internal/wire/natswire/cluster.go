package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// clusterAddressHider hides the addresses of a NATS cluster from the client. Otherwise the client could reconnect to one
// of these addresses and bypass the proxy. The server resends the addresses whenever they change, so this type
// checks every server message.
type clusterAddressHider struct {
	editor      frame.StreamEditor
	undecodable bool // the stream cannot be decoded, and passes unchanged
}

var _ frame.Rewriter = (*Conversation)(nil)

// SetProxyAddress ignores the proxy's address, because a NATS client keeps the address that it was given.
func (c *Conversation) SetProxyAddress(string) {}

// Rewrite removes the cluster's addresses from every INFO message.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromServer {
		return p
	}
	return c.addressHider.editor.Edit(p, c.addressHider.rewriteNextMessage)
}

// Rest returns the buffered start of an incomplete control line from the server.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir != frame.FromServer {
		return nil
	}
	return c.addressHider.editor.Flush()
}

// rewriteNextMessage is the callback for [frame.StreamEditor.Edit]. It returns the length of the first message in
// p and its replacement, if any.
func (s *clusterAddressHider) rewriteNextMessage(p []byte) (n int, changed []byte) {
	if s.undecodable {
		return len(p), nil
	}
	l, err := parseControlLine(frame.FromServer, p)
	switch {
	case err != nil:
		s.undecodable = true
		return len(p), nil
	case l.verb == verbMsg || l.verb == verbHMsg:
		return l.lineBytes + l.payloadBytes + len("\r\n"), nil
	case l.verb == verbInfo:
		return l.lineBytes, removeClusterAddresses(l.textAfterVerb)
	}
	return l.lineBytes, nil
}

// removeClusterAddresses returns the INFO line without the cluster's addresses, or nil if it has none.
func removeClusterAddresses(text []byte) []byte {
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
