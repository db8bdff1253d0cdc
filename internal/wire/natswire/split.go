package natswire

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxControlLineBytes is the maximum length of a control line. By default a server accepts 4 KiB from a client, but INFO
	// and CONNECT lines can be longer.
	maxControlLineBytes = frame.MaxRead
	// maxPayloadBytes is larger than any payload that a server allows. The server option max_payload is 1 MiB by
	// default and at most 64 MiB.
	maxPayloadBytes = 1 << 28
	// tlsHandshake is the first byte of a TLS record that carries a ClientHello.
	tlsHandshake = 0x16
)

var errTLS = errors.New("nats: the connection goes on in TLS, which the proxy has not offered")

// verb is the first word of a control line, such as PUB or MSG.
type verb uint8

const (
	verbNone verb = iota
	verbInfo
	verbConnect
	verbPub
	verbHPub
	verbSub
	verbUnsub
	verbMsg
	verbHMsg
	verbPing
	verbPong
	verbOK
	verbErr
)

// verbWithText pairs a verb with its upper-case text in the protocol.
type verbWithText struct {
	text string
	verb verb
}

// verbsForDirection lists the verbs that one side may send.
func verbsForDirection(dir frame.Direction) []verbWithText {
	if dir == frame.FromClient {
		return []verbWithText{{"PUB", verbPub}, {"HPUB", verbHPub}, {"SUB", verbSub}, {"UNSUB", verbUnsub}, {"PING", verbPing}, {"PONG", verbPong}, {"CONNECT", verbConnect}}
	}
	return []verbWithText{{"MSG", verbMsg}, {"HMSG", verbHMsg}, {"PING", verbPing}, {"PONG", verbPong}, {"INFO", verbInfo}, {"+OK", verbOK}, {"-ERR", verbErr}}
}

// parseVerb parses the verb at the start of p, and returns verbNone if there is no verb. The result maybe is true if
// p could be the incomplete start of a verb.
func parseVerb(dir frame.Direction, p []byte) (v verb, rest []byte, maybe bool) {
	for _, s := range verbsForDirection(dir) {
		n := min(len(p), len(s.text))
		if !equalsIgnoringCase(p[:n], s.text[:n]) {
			continue
		}
		if n < len(s.text) {
			maybe = true
			continue
		}
		if len(p) == n {
			return verbNone, nil, true
		}
		if b := p[n]; b|0x20 >= 'a' && b|0x20 <= 'z' || b >= '0' && b <= '9' {
			continue
		}
		return s.verb, p[n:], false
	}
	return verbNone, nil, maybe
}

// equalsIgnoringCase compares p with an upper-case verb, ignoring case.
func equalsIgnoringCase(p []byte, upper string) bool {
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
	verb          verb
	fields        [6][]byte
	fieldCount    int
	textAfterVerb []byte // the text after the verb, trimmed
	lineBytes     int    // the length of the line, including its line break
	headerBytes   int    // the length of the headers, which payloadBytes includes
	payloadBytes  int    // the number of bytes after the control line, without the final CR LF
}

// fieldFromEnd returns the field at index n, counted from the end of the line. It returns nil if there is no such field.
func (l *controlLine) fieldFromEnd(n int) []byte {
	if i := l.fieldCount - 1 - n; i >= 0 {
		return l.fields[i]
	}
	return nil
}

// parseControlLine parses the control line at the start of p. If the line is not complete yet, lineBytes is 0 in
// the result.
func parseControlLine(dir frame.Direction, p []byte) (l controlLine, err error) {
	if len(p) > 0 && p[0] == tlsHandshake {
		return l, errTLS
	}
	v, rest, maybe := parseVerb(dir, p)
	if v == verbNone {
		if maybe || len(p) == 0 {
			return l, nil
		}
		return l, fmt.Errorf("nats: %.20q begins no message", p)
	}
	end := bytes.IndexByte(rest, '\n')
	if end < 0 {
		if len(p) > maxControlLineBytes {
			return l, fmt.Errorf("nats: a control line of more than %d bytes", maxControlLineBytes)
		}
		return l, nil
	}
	l.verb, l.lineBytes = v, len(p)-len(rest)+end+1
	l.textAfterVerb = bytes.Trim(rest[:end], " \t\r")
	least := 0
	switch v {
	case verbPub:
		least = 2
	case verbHPub, verbMsg:
		least = 3
	case verbHMsg:
		least = 4
	default:
		return l, nil
	}
	if err := l.parseFields(least); err != nil {
		return l, err
	}
	return l, nil
}

// parseFields parses the fields of a PUB, HPUB, MSG or HMSG line. The reply subject is optional.
func (l *controlLine) parseFields(least int) error {
	bad := func() error { return fmt.Errorf("nats: the control line %.80q cannot be read", l.textAfterVerb) }
	for rest := l.textAfterVerb; len(rest) > 0; {
		n := bytes.IndexAny(rest, " \t")
		if n < 0 {
			n = len(rest)
		}
		if l.fieldCount == len(l.fields) {
			return bad()
		}
		l.fields[l.fieldCount] = rest[:n]
		l.fieldCount++
		rest = bytes.TrimLeft(rest[n:], " \t")
	}
	if l.fieldCount != least && l.fieldCount != least+1 {
		return bad()
	}
	var good bool
	if l.payloadBytes, good = parseByteCount(l.fieldFromEnd(0)); !good {
		return bad()
	}
	if l.verb == verbHPub || l.verb == verbHMsg {
		if l.headerBytes, good = parseByteCount(l.fieldFromEnd(1)); !good || l.headerBytes > l.payloadBytes {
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
	return n, n <= maxPayloadBytes
}

// Split returns the length of the first message in p. It reads only the control line and keeps no state.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	l, err := parseControlLine(dir, p)
	if err != nil || l.lineBytes == 0 {
		return 0, err
	}
	switch l.verb {
	case verbInfo:
		var server serverInfo
		if json.Unmarshal(l.textAfterVerb, &server) == nil && server.TLSRequired {
			return 0, errTLS
		}
	case verbPub, verbHPub, verbMsg, verbHMsg:
		return l.lineBytes + l.payloadBytes + len("\r\n"), nil
	}
	return l.lineBytes, nil
}

// serverInfo holds the fields of INFO that the codec needs.
type serverInfo struct {
	ClientID    uint64 `json:"client_id"`
	TLSRequired bool   `json:"tls_required"`
	IsLameDuck  bool   `json:"ldm"`
}
