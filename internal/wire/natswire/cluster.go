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
	kept    []byte // the beginning of a control line
	payload int    // bytes until the next control line
	lost    bool   // the stream cannot be read, and passes as it is
}

var _ frame.Rewriter = (*Conversation)(nil)

// Behind has no use for the proxy's address: a client keeps the one that it was given.
func (c *Conversation) Behind(string) {}

// Rewrite takes the addresses of the cluster out of every INFO.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromServer {
		return p
	}
	return c.lone.rewrite(p)
}

// Rest returns a control line of the server whose end never came.
func (c *Conversation) Rest(dir frame.Direction) (kept []byte) {
	if dir == frame.FromServer {
		kept, c.lone.kept = c.lone.kept, nil
	}
	return kept
}

func (s *lone) rewrite(p []byte) []byte {
	if len(s.kept) > 0 {
		p, s.kept = append(s.kept, p...), nil
	}
	for at := 0; at < len(p) && !s.lost; {
		if n := min(s.payload, len(p)-at); n > 0 {
			at, s.payload = at+n, s.payload-n
			continue
		}
		l, err := read(frame.FromServer, p[at:])
		switch {
		case err != nil:
			s.lost = true
		case l.size == 0:
			s.kept = bytes.Clone(p[at:])
			return p[:at:at]
		case l.verb == msg || l.verb == hmsg:
			s.payload = l.data + len("\r\n")
		case l.verb == info:
			if told := withoutCluster(l.text); told != nil {
				p, l.size = bytes.Join([][]byte{p[:at], told, p[at+l.size:]}, nil), len(told)
			}
		}
		at += l.size
	}
	return p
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
