package brokers

import (
	"bytes"
	"strings"
)

// Opening describes how a connection to a broker begins. With the manifest key isolate, that decides where it leads.
type Opening struct {
	// Starts lists what a client may send first.
	Starts []string
	// Matches takes the place of Starts for a protocol without fixed first bytes. It works as [Opening.Recognizes] does.
	Matches func(p []byte) (matches, isDecided bool)
	// HTTPMarks is for a protocol on top of HTTP. The head of each request contains one of these texts.
	HTTPMarks []string
	// GreetsAtPort knows the usual ports of a server that speaks first, and GreetsAtHost is a word in its usual host
	// names. Its clients wait in silence, so only the address tells their protocol.
	GreetsAtPort func(port int) bool
	GreetsAtHost string
	// GreetsInTLSAtPorts lists the ports at which such a server speaks only after the client's TLS handshake.
	GreetsInTLSAtPorts []int
}

// Recognizes reports whether p are the first bytes of a client. If isDecided is false, more bytes may change the answer.
func (o Opening) Recognizes(p []byte) (matches, isDecided bool) {
	if o.Matches != nil {
		return o.Matches(p)
	}
	isDecided = true
	for _, start := range o.Starts {
		if bytes.HasPrefix(p, []byte(start)) {
			return true, true
		}
		isDecided = isDecided && !strings.HasPrefix(start, string(p))
	}
	return false, isDecided
}
