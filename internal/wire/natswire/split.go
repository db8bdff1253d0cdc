package natswire

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxLine is the maximum length of a control line. By default a server accepts 4 KiB from a client, but INFO
	// and CONNECT lines can be longer.
	maxLine = frame.MaxRead
	// maxPayload is larger than any payload that a server allows. The server option max_payload is 1 MiB by
	// default and at most 64 MiB.
	maxPayload = 1 << 28
	// tlsHandshake is the first byte of a TLS record that carries a ClientHello.
	tlsHandshake = 0x16
)

var errTLS = errors.New("nats: the connection goes on in TLS, which cannot be read; use a server without tls")

// verb is the first word of a control line, such as PUB or MSG.
type verb uint8

const (
	none verb = iota
	info
	connect
	pub
	hpub
	sub
	unsub
	msg
	hmsg
	ping
	pong
	ok
	fail
)

// spelling pairs a verb with its upper-case text in the protocol.
type spelling struct {
	text string
	verb verb
}

// verbsOf lists the verbs that one side may send.
func verbsOf(dir frame.Direction) []spelling {
	if dir == frame.FromClient {
		return []spelling{{"PUB", pub}, {"HPUB", hpub}, {"SUB", sub}, {"UNSUB", unsub}, {"PING", ping}, {"PONG", pong}, {"CONNECT", connect}}
	}
	return []spelling{{"MSG", msg}, {"HMSG", hmsg}, {"PING", ping}, {"PONG", pong}, {"INFO", info}, {"+OK", ok}, {"-ERR", fail}}
}

// verbOf parses the verb at the start of p, and returns verbNone if there is no verb. The result maybe is true if
// p could be the incomplete start of a verb.
func verbOf(dir frame.Direction, p []byte) (v verb, rest []byte, maybe bool) {
	for _, s := range verbsOf(dir) {
		n := min(len(p), len(s.text))
		if !sameVerb(p[:n], s.text[:n]) {
			continue
		}
		if n < len(s.text) {
			maybe = true
			continue
		}
		if len(p) == n {
			return none, nil, true
		}
		if b := p[n]; b|0x20 >= 'a' && b|0x20 <= 'z' || b >= '0' && b <= '9' {
			continue
		}
		return s.verb, p[n:], false
	}
	return none, nil, maybe
}

// sameVerb compares p with an upper-case verb, ignoring case.
func sameVerb(p []byte, upper string) bool {
	for i, b := range p {
		if b >= 'a' && b <= 'z' {
			b -= 'a' - 'A'
		}
		if b != upper[i] {
			return false
		}
	}
	return true
}

// controlLine is the parsed first line of a NATS message.
type controlLine struct {
	verb   verb
	fields [6][]byte
	count  int
	text   []byte // the text after the verb, trimmed
	size   int    // the length of the line, including its line break
	header int    // the length of the headers, which payloadBytes includes
	data   int    // bytes after the line, without their CR LF
}

// last returns the field at index n, counted from the end of the line. It returns nil if there is no such field.
func (l *controlLine) last(n int) []byte {
	if i := l.count - 1 - n; i >= 0 {
		return l.fields[i]
	}
	return nil
}

// parseControlLine parses the control line at the start of p. A size of 0 means that the line is not complete yet.
func parseControlLine(dir frame.Direction, p []byte) (l controlLine, err error) {
	if len(p) > 0 && p[0] == tlsHandshake {
		return l, errTLS
	}
	v, rest, maybe := verbOf(dir, p)
	if v == none {
		if maybe || len(p) == 0 {
			return l, nil
		}
		return l, fmt.Errorf("nats: %.20q begins no message", p)
	}
	end := bytes.IndexByte(rest, '\n')
	if end < 0 {
		if len(p) > maxLine {
			return l, fmt.Errorf("nats: a control line of more than %d bytes", maxLine)
		}
		return l, nil
	}
	l.verb, l.size = v, len(p)-len(rest)+end+1
	l.text = bytes.Trim(rest[:end], " \t\r")
	least := 0
	switch v {
	case pub:
		least = 2
	case hpub, msg:
		least = 3
	case hmsg:
		least = 4
	default:
		return l, nil
	}
	if err := l.split(least); err != nil {
		return l, err
	}
	return l, nil
}

// split parses the fields of a PUB, HPUB, MSG or HMSG line. The reply subject is optional.
func (l *controlLine) split(least int) error {
	bad := func() error { return fmt.Errorf("nats: the control line %.80q cannot be read", l.text) }
	for rest := l.text; len(rest) > 0; {
		n := bytes.IndexAny(rest, " \t")
		if n < 0 {
			n = len(rest)
		}
		if l.count == len(l.fields) {
			return bad()
		}
		l.fields[l.count] = rest[:n]
		l.count++
		rest = bytes.TrimLeft(rest[n:], " \t")
	}
	if l.count != least && l.count != least+1 {
		return bad()
	}
	var good bool
	if l.data, good = parseByteCount(l.last(0)); !good {
		return bad()
	}
	if l.verb == hpub || l.verb == hmsg {
		if l.header, good = parseByteCount(l.last(1)); !good || l.header > l.data {
			return bad()
		}
	}
	return nil
}

// parseByteCount reads a byte count.
func parseByteCount(b []byte) (n int, good bool) {
	if len(b) == 0 || len(b) > 9 {
		return 0, false
	}
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	return n, n <= maxPayload
}

// Split returns the length of the first message in p. It reads only the control line and keeps no state.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	l, err := parseControlLine(dir, p)
	if err != nil || l.size == 0 {
		return 0, err
	}
	switch l.verb {
	case info:
		var server serverInfo
		if json.Unmarshal(l.text, &server) == nil && server.TLSRequired {
			return 0, errTLS
		}
	case pub, hpub, msg, hmsg:
		return l.size + l.data + len("\r\n"), nil
	}
	return l.size, nil
}

// serverInfo holds the fields of INFO that the codec needs.
type serverInfo struct {
	ClientID    uint64 `json:"client_id"`
	TLSRequired bool   `json:"tls_required"`
}
