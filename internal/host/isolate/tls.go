package isolate

import "slices"

// TLSClient is the plain text of a connection whose client may have begun with a TLS handshake.
type TLSClient interface {
	stream
	// ExpectTLS makes the handshake without waiting for anything behind it.
	ExpectTLS() error
	// HasUnreadText reports whether the client has sent something behind that handshake. It does not wait.
	HasUnreadText() bool
	// Failure says why the client has sent nothing through its TLS, or is "".
	Failure() string
}

// beginsWithTLS needs a client that has sent something.
func (c *arrival) beginsWithTLS() bool {
	const handshakeRecord = 0x16
	_, isOffered := c.client.(TLSClient)
	first, _ := peek(c.socket)
	return isOffered && first == handshakeRecord
}

// shakeHands returns false if the connection has ended.
func (r *router) shakeHands(c *arrival) bool {
	c.task.End() // whoever offers TLS follows a client that speaks first
	if c.client.(TLSClient).ExpectTLS() != nil {
		r.closeUnused(c.client, c.Attempt)
		return false
	}
	c.task.Resume()
	c.isInTLS = true
	return true
}

// shakeHandsBeforeGreeting is for an address that is known to lead to a server that speaks first. Its client may begin with
// a handshake, which the greeting has to follow. The result is false if the connection has ended.
func (r *router) shakeHandsBeforeGreeting(c *arrival) bool {
	if r.routes().OfferTLS == nil || r.routes().isAtApp(c.Attempt) {
		return true
	}
	kind, isKnown := r.kindAt(c.Attempt)
	protocol := r.routes().greeterAt(c.Attempt)
	isToServiceInTLS := usesTLSPort(c.Attempt) && r.routes().isAtService(c.Attempt)
	if mayGreet := protocol != ProtocolUnknown || isToServiceInTLS; !kind.isInTLS && (isKnown || !mayGreet) {
		return true
	}
	if !r.isWaiting(c, !kind.isInTLS && !usesTLSPort(c.Attempt)) {
		return !c.beginsWithTLS() || r.shakeHands(c)
	}
	r.kindByAddr.LoadOrStore(c.Addr(), addrKind{greeting: protocol})
	return true
}

// greeterAt returns the protocol of the further destination at the address, if that speaks first.
func (r Routes) greeterAt(a Attempt) Protocol {
	if i := slices.IndexFunc(r.Destinations, func(d Destination) bool { return d.Protocol.greets() && a.isAt(d.UsualAddr) }); i >= 0 {
		return r.Destinations[i].Protocol
	}
	return ProtocolUnknown
}

func (r Routes) isAtService(a Attempt) bool {
	return slices.ContainsFunc(r.Services, func(s Service) bool { return s.replaces(a.Port) || slices.Contains(s.Hosts, a.Host) })
}

func usesTLSPort(a Attempt) bool {
	_, isFound := findGreeter(func(g greeter) bool { return slices.Contains(g.TLSPorts, a.Port) })
	return isFound
}

// closeUnused closes a connection that has no link to record why its TLS failed.
func (r *router) closeUnused(client stream, a Attempt) {
	if encrypted, ok := client.(TLSClient); ok && encrypted.Failure() != "" {
		r.record(Attempt{Host: a.Host, Port: a.Port, Protocol: ProtocolTLS, TLSFailure: encrypted.Failure()})
	}
	_ = client.Close()
}

// withoutPassingTLSFailures leaves out the failures at an address where another handshake has succeeded. They come from a kill,
// or from a spare connection.
func withoutPassingTLSFailures(attempts []Attempt) []Attempt {
	return slices.DeleteFunc(slices.Clone(attempts), func(a Attempt) bool {
		return a.TLSFailure != "" && slices.ContainsFunc(attempts, func(other Attempt) bool {
			return other.Addr() == a.Addr() && other.Protocol != ProtocolUnknown && other.TLSFailure == ""
		})
	})
}
