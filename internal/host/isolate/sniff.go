package isolate

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// maxSniffedBytes is how much of a connection's start is read to find its protocol.
const maxSniffedBytes = 16 << 10

// sniff returns the protocol of a client whose first bytes are p. If isDecided is false, more bytes may change the answer.
func sniff(p []byte) (protocol Protocol, isDecided bool) {
	type candidate struct {
		protocol Protocol
		opening  brokers.Opening
	}
	candidates := []candidate{
		{ProtocolTLS, brokers.Opening{Starts: []string{"\x16\x03"}}},
		{ProtocolPostgres, brokers.Opening{Matches: isPostgresStartup}},
	}
	for _, d := range brokers.All() {
		candidates = append(candidates, candidate{Protocol(d.Kind), d.Opening})
	}
	isDecided = true
	for _, c := range candidates {
		switch matches, isCertain := c.opening.Recognizes(p); {
		case matches && c.protocol == ProtocolHTTP:
			return sniffHTTP(p)
		case matches:
			return c.protocol, true
		case !isCertain:
			isDecided = false
		}
	}
	return ProtocolUnknown, isDecided
}

// sniffHTTP tells the call of a broker from other requests.
func sniffHTTP(p []byte) (protocol Protocol, isDecided bool) {
	head, _, isComplete := bytes.Cut(p, []byte("\r\n\r\n"))
	isInHead := func(mark string) bool { return bytes.Contains(head, []byte(mark)) }
	if d, ok := brokers.Find(func(d brokers.Descriptor) bool { return slices.ContainsFunc(d.Opening.HTTPMarks, isInHead) }); ok {
		return Protocol(d.Kind), true
	}
	return ProtocolHTTP, isComplete
}

// isPostgresStartup looks for a length of four bytes, a version, and the name of a parameter.
func isPostgresStartup(p []byte) (matches, isDecided bool) {
	const (
		requestMajor  = 1234 // a request for encryption or for a cancellation, in place of a version
		protocolMajor = 3
	)
	if len(p) > 0 && p[0] != 0 {
		return false, true
	}
	if len(p) < 8 {
		return false, false
	}
	if major := binary.BigEndian.Uint16(p[4:]); major != protocolMajor {
		return major == requestMajor, true
	}
	if len(p) < 10 {
		return false, false
	}
	// Kafka's Metadata request begins in the same way, but there these letters would be a correlation id above a billion.
	return p[8] >= 'A' && p[9] >= 'A', true
}
