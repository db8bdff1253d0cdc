package isolate

import (
	"io"
	"slices"
	"strconv"
	"sync"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// addrKind is what the clients at one address have turned out to do.
type addrKind struct {
	// greeting is the protocol whose greeting they answer. It is unknown if they speak first.
	greeting Protocol
	isInTLS  bool
}

func (r *router) kindAt(a Attempt) (kind addrKind, isKnown bool) {
	stored, isKnown := r.kindByAddr.Load(a.Addr())
	kind, _ = stored.(addrKind)
	return kind, isKnown
}

func (r *router) hasSpokenAt(a Attempt) bool {
	kind, isKnown := r.kindAt(a)
	return isKnown && kind.greeting == ProtocolUnknown
}

// mayGreetAt rules out the addresses of servers whose clients speak first. Their pools open connections that stay silent.
func (r *router) mayGreetAt(a Attempt) bool {
	if r.routes().isAtApp(a) || r.hasSpokenAt(a) {
		return false
	}
	if protocol := r.routes().Greetings.namedAt(a); protocol != ProtocolUnknown {
		return protocol.greets()
	}
	const httpsPort = 443
	port := strconv.Itoa(a.Port)
	_, isOfBroker := brokers.Find(func(d brokers.Descriptor) bool { return d.DefaultPort == port && d.Opening.Greeting.Text == "" })
	return !isOfBroker && a.Port != httpsPort && port != databases.Of(databases.Postgres).DefaultPort
}

// tryGreeting leads the client on if it waits for its server to speak, and reports whether the connection is dealt with.
func (r *router) tryGreeting(c *arrival) bool {
	if !r.mayGreetAt(c.Attempt) {
		return false
	}
	_, how := r.routes().Greetings.choose(c.Attempt, r.routes().OfferTLS != nil)
	if isWaiting, isOpen := r.awaitsGreeting(c, how != guessed); !isWaiting {
		return !isOpen
	}
	const ftpPort, sshPort = 21, 22
	g, how := r.routes().Greetings.choose(c.Attempt, c.isInTLS)
	if (c.Port == ftpPort || c.Port == sshPort) && how != named {
		r.connect(c, nil, nil)
		return true
	}
	if c.Protocol = g.protocol; r.routes().DialAll != nil && how == guessed && !IsToStore(c.Attempt) {
		reset(c.client) // the address may be that of the user's own database, which a test would empty
		return true
	}
	if how == evident && r.trySupply(c, nil) {
		return true
	}
	c.LedTo = r.routes().placeOf(c.Attempt)
	answers := r.expectAnswer(c, g, how)
	if how == evident || c.LedTo != "" || r.routes().DialAll != nil {
		r.connect(c, nil, answers)
	} else {
		probe(c, g, answers)
	}
	return true
}

// expectAnswer records an uncertain protocol only when the client has answered its greeting.
func (r *router) expectAnswer(c *arrival, g greeter, how certainty) *Answers {
	a, offer := c.Attempt, Attempt{Host: c.Host, Port: c.Port, Offered: g.protocol}
	if how == evident || r.routes().DialAll != nil {
		r.record(a)
	} else {
		r.record(offer)
	}
	return &Answers{judge: func(first []byte) {
		if g.IsAnswer(first) {
			r.kindByAddr.Store(a.Addr(), addrKind{g.protocol, c.isInTLS})
			r.record(a)
		} else {
			offer.HasDeclined = true
			r.record(offer)
		}
	}}
}

// probe finds out whether the client speaks a protocol for which the trial has no server.
func probe(c *arrival, g greeter, answers *Answers) {
	defer reset(c.client)
	answer := make([]byte, answerBytes)
	// The end of the stream stops a client of another protocol, which would wait for the rest of a long message.
	if _, err := io.WriteString(c.client, g.Text); err == nil && c.client.CloseWrite() == nil {
		n, _ := io.ReadFull(awaitingReader{c.client, c.task}, answer)
		answer = answer[:n]
	}
	answers.add(answer, true)
}

// answerBytes is enough to tell the answers to the greetings apart.
const answerBytes = 4

// Answers follows what a client sends after a greeting. A nil value follows nothing.
type Answers struct {
	mu    sync.Mutex
	first []byte
	// judge is nil once it has been called.
	judge func(first []byte)
}

func (as *Answers) add(p []byte, isLast bool) {
	as.mu.Lock()
	defer as.mu.Unlock()
	if as.judge == nil {
		return
	}
	if as.first = slices.Concat(as.first, p[:min(len(p), answerBytes)]); isLast || len(as.first) >= answerBytes {
		as.judge(as.first)
		as.judge = nil
	}
}

// Follow returns a server whose client's bytes are looked at as they pass.
func (as *Answers) Follow(server io.ReadWriteCloser) io.ReadWriteCloser {
	if as == nil {
		return server
	}
	return followedServer{server, as}
}

type followedServer struct {
	io.ReadWriteCloser
	answers *Answers
}

func (s followedServer) Write(p []byte) (int, error) {
	s.answers.add(p, false)
	return s.ReadWriteCloser.Write(p)
}

func (s followedServer) Close() error {
	s.answers.add(nil, true)
	return s.ReadWriteCloser.Close()
}
