package mysqlwire

import (
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// capabilities holds the features that a server offers, or that a client asks for.
type capabilities uint32

const (
	withDatabase        capabilities = 1 << 3
	withCompression     capabilities = 1 << 5
	withProtocol41      capabilities = 1 << 9
	withTLS             capabilities = 1 << 11
	withAuthPlugin      capabilities = 1 << 19
	withAttributes      capabilities = 1 << 20
	withPackedAuth      capabilities = 1 << 21
	withoutEOF          capabilities = 1 << 24
	withZstd            capabilities = 1 << 26
	withQueryAttributes capabilities = 1 << 27
)

const (
	protocolVersion = 10
	// maxGreetingBytes is far more than any greeting has.
	maxGreetingBytes = 1 << 10
)

var (
	errTLS         = errors.New("mysql: the client uses TLS, which the proxy has not offered")
	errCompression = errors.New("mysql: the connection goes on compressed, which cannot be read; " +
		"turn compression off in the client, for example with useCompression=false or compress=false")
)

// handshake is the state of the login.
type handshake struct {
	hasGreeting, hasLogin, isTLSOffered bool
	// capabilities holds what the server offers, and after the login what both sides have.
	capabilities    capabilities
	unansweredOffer string
}

func (h *handshake) has(c capabilities) bool { return h.capabilities&c != 0 }

// UnansweredOffer implements [frame.Handshaker]. A client that insists on TLS hangs up when it has read the greeting.
func (c *Conversation) UnansweredOffer() string { return c.handshake.unansweredOffer }

// checkHeader recognizes another protocol by its first bytes. Their value as a length would make the proxy wait for ever.
func (h *handshake) checkHeader(dir frame.Direction, p []byte) error {
	const tlsHandshake, tlsMajorVersion = 0x16, 3
	switch {
	case dir == frame.FromServer && !h.hasGreeting && (p[3] != 0 || payloadLength(p) > maxGreetingBytes):
		return fmt.Errorf("mysql: the bytes %q do not begin a server's greeting", p[:headerBytes])
	case dir == frame.FromServer || h.hasLogin:
	case p[0] == tlsHandshake && p[1] == tlsMajorVersion && p[2] != 0:
		return errTLS
	case p[3] > 1 || payloadLength(p) > frame.MaxRead:
		return fmt.Errorf("mysql: the bytes %q do not begin a client's login", p[:headerBytes])
	}
	return nil
}

// greeting holds the fields of the server's first packet. The capabilities are split into two halves.
type greeting struct {
	connectionID             uint64
	capabilities             capabilities
	status                   serverStatus
	lowerHalfAt, upperHalfAt int
}

func parseGreeting(payload []byte) (g greeting, ok bool) {
	r := newFields(payload)
	version := r.number(1)
	r.terminatedString() // the server's version
	g.connectionID = r.number(4)
	r.ReadBytes(9) // the start of the challenge
	g.lowerHalfAt = len(payload) - len(r.UnreadBytes)
	g.capabilities = capabilities(r.number(2))
	r.ReadBytes(1) // the character set
	g.status = serverStatus(r.number(2))
	g.upperHalfAt = len(payload) - len(r.UnreadBytes)
	g.capabilities |= capabilities(r.number(2) << 16)
	return g, version == protocolVersion && !r.IsTruncated
}

func (c *Conversation) readGreeting(p packet) error {
	c.handshake.hasGreeting = true
	if p.beginsWith(errorHeader) { // a full server does not wait for the login
		_, text := parseError(p)
		reply := c.events.BeginExchange(frame.Reply, string(label.Connect), nil)
		reply.Error, reply.Rows = text, -1
		return nil
	}
	g, ok := parseGreeting(p.payload)
	if !ok {
		return errors.New("mysql: the server's first packet is no greeting of protocol 10")
	}
	if c.handshake.capabilities = g.capabilities; !c.handshake.isTLSOffered {
		c.handshake.unansweredOffer = "the server had greeted it without an offer of TLS"
	}
	c.recordStatus(g.status)
	c.events.Add(frame.Event{Kind: frame.Part, BackendID: g.connectionID})
	return nil
}

func (c *Conversation) readLogin(p packet) error {
	r := p.fieldsFrom(0)
	asked := capabilities(r.number(4))
	switch {
	case p.length == 1 && p.beginsWith(byte(quitCommand)): // the client gives up
		return nil
	case asked&withTLS != 0:
		return errTLS
	case asked&(withCompression|withZstd) != 0: // the server would agree, because only the proxy has withdrawn the offer
		return errCompression
	case asked&withProtocol41 == 0:
		return errors.New("mysql: the client's login is not one of protocol 4.1")
	}
	c.handshake.hasLogin, c.handshake.unansweredOffer = true, ""
	c.handshake.capabilities &= asked
	c.beginExchange(&request{stage: awaitsLogin}, string(label.Connect)).Client = clientName(r, asked)
	return nil
}

// clientName returns the library's name from the attributes of a login, whose capabilities have been read.
func clientName(r *fields, asked capabilities) string {
	r.ReadBytes(28)      // the largest packet, the character set and a filler
	r.terminatedString() // the user
	if asked&withPackedAuth != 0 {
		r.packedBytes()
	} else {
		r.ReadShortString()
	}
	for _, optional := range []capabilities{withDatabase, withAuthPlugin} {
		if asked&optional != 0 {
			r.terminatedString()
		}
	}
	if asked&withAttributes == 0 {
		return ""
	}
	for attributes := newFields(r.packedBytes()); len(attributes.UnreadBytes) > 0; {
		if name, value := attributes.packedBytes(), attributes.packedBytes(); string(name) == "_client_name" {
			return usualLibraryName(string(value))
		}
	}
	return ""
}

// usualLibraryName returns the name by which people know a library.
func usualLibraryName(attribute string) string {
	switch attribute {
	case "Go-MySQL-Driver":
		return "go-sql-driver/mysql"
	case "Node-MySQL-2":
		return "mysql2"
	case "pymysql":
		return "PyMySQL"
	}
	return frame.OneLine(attribute, frame.MaxClientNameBytes)
}

// describeLoginStep returns what a packet of the server asks of the client during a login, or "".
func describeLoginStep(p packet) string {
	switch {
	case p.beginsWith(eofHeader):
		return "the server had asked for a login with " + frame.OneLine(p.fieldsFrom(1).terminatedString(), frame.MaxClientNameBytes)
	case len(p.payload) == 2 && p.payload[0] == moreAuthHeader && p.payload[1] == passwordRequest:
		return "the server had asked for the password itself, encrypted with its public key"
	}
	return ""
}
