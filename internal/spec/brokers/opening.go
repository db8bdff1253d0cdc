package brokers

import (
	"bytes"
	"slices"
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
	// Greeting is the zero value unless the server speaks first.
	Greeting Greeting
}

// Greeting describes a server whose clients wait in silence, so that their protocol has to be guessed.
type Greeting struct {
	// Text makes a client answer, and IsAnswer takes the first four bytes that it sends then.
	Text     string
	IsAnswer func(p []byte) bool
	// IsUsualPort and TLSPorts know where such servers listen. At the second, the greeting follows the client's handshake.
	IsUsualPort func(port int) bool
	TLSPorts    []int
	// Words are those by which a host, a variable or the scheme of a URL names such a server.
	Words []string
}

func isOneOf(answers ...string) func([]byte) bool {
	return func(p []byte) bool {
		return slices.ContainsFunc(answers, func(answer string) bool { return bytes.HasPrefix(bytes.ToUpper(p), []byte(answer)) })
	}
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
