package watch

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file gives a recording the mail servers and the HTTP receivers that its processes dial. While it lasts, each is a further
// destination, because a broker may still appear. Only its end shows which is the first.

// submissionPort is where most mail clients insist on STARTTLS.
const submissionPort = 587

// missingReceivers returns a connection to each address that should get a destination.
func (in *Init) missingReceivers(attempts []isolate.Attempt) (list []isolate.Attempt) {
	if in.destination().IsAbsent {
		return nil
	}
	known := slices.Clone(in.triedAddrs)
	for _, a := range attempts {
		if in.needsReceiver(withLikelyProtocol(a), attempts) && !slices.Contains(known, in.receiverOf(a)) {
			list, known = append(list, a), append(known, in.receiverOf(a))
		}
	}
	return list[:min(len(list), max(0, manifest.MaxDestinations-len(in.Draft.Manifest.Destinations)))]
}

func (in *Init) needsReceiver(a isolate.Attempt, attempts []isolate.Attempt) bool {
	switch {
	case asksAboutMachine(a):
		return false
	case in.isCallOfMock(a):
		return true
	case isHTTPS(a):
		return !in.Draft.Manifest.TLS
	case a.LedTo != "", !mayBeFurtherDestination(a):
		return false
	case brokers.Kind(a.Protocol) == in.destination().Kind: // it would have led there, but for its TLS
		return !in.Draft.Manifest.TLS
	}
	return brokers.Of(a.Protocol).IsFinal || !in.mayChangeKind(attempts)
}

// asksAboutMachine reports whether a library wants to know if it runs in a cloud. The owner's machine gives it no answer either.
func asksAboutMachine(a isolate.Attempt) bool {
	return net.ParseIP(a.Host).IsLinkLocalUnicast() || strings.HasPrefix(a.Host, "metadata.")
}

// withLikelyProtocol goes by the port of a refused handshake, which saves a start. Some of Amazon's hosts are brokers.
func withLikelyProtocol(a isolate.Attempt) isolate.Attempt {
	if a.Protocol != isolate.ProtocolTLS || a.TLSFailure != "" {
		return a
	}
	if d, ok := brokers.Find(func(d brokers.Descriptor) bool {
		return d.IsFinal && slices.Contains(d.Opening.GreetsInTLSAtPorts, a.Port)
	}); ok {
		a.Protocol = isolate.Protocol(d.Kind)
	} else if isHTTPS(a) && !strings.HasSuffix(a.Host, ".amazonaws.com") {
		a.Protocol = isolate.ProtocolHTTP
	}
	return a
}

// supplyReceivers adds all that one start has missed, and returns what was seen.
func (in *Init) supplyReceivers(attempts []isolate.Attempt) (reasons []string) {
	for _, a := range in.missingReceivers(attempts) {
		switch {
		case in.Draft.Manifest.TLS:
		case a.Protocol == isolate.ProtocolTLS:
			reasons = append(reasons, in.OfferTLS(describeHandshake(a.Addr())))
		case a.Port == submissionPort:
			reasons = append(reasons, in.OfferTLS("A mail server at "+a.Addr()+" offers STARTTLS."))
		}
		a = withLikelyProtocol(a)
		if leadsToFirst := a.LedTo == "" && brokers.Kind(a.Protocol) == in.destination().Kind; !leadsToFirst && a.Protocol != isolate.ProtocolTLS {
			in.Draft.Note(in.putDestination(a), "%s", describeAttempt(a))
			reasons = append(reasons, describeAttempt(a))
		}
	}
	return reasons
}

// mayLackSTARTTLS reports whether a mail server without TLS was dialed, and has got no mail.
func (in *Init) mayLackSTARTTLS(seen *activity) bool {
	m := in.Draft.Manifest
	kindByServer := map[faults.Server]string{faults.Broker: m.Broker.Kind}
	for name, d := range m.Destinations {
		kindByServer[faults.DestinationNamed(name)] = d.Kind
	}
	for server, kind := range kindByServer {
		if count, isDialed := seen.sentTo(server); isDialed && count == 0 && brokers.Of(kind).TakesMail {
			return !m.TLS
		}
	}
	return false
}

// useQueueAsBroker replaces a broker that only the folder names by a side service in which the service has a queue.
func (in *Init) useQueueAsBroker(f *Findings) (why string) {
	a, mayTry := in.untriedCache(f.Attempts)
	if !mayTry || !slices.Contains(f.servicesWithQueues, sideServiceName(a)) {
		return ""
	}
	in.triedKinds = append(in.triedKinds, brokers.Kind(a.Protocol))
	in.setKind(brokers.Kind(a.Protocol), describeAttempt(a))
	return "The service has a queue at " + a.Addr() + "."
}

// dropUndialedReceivers removes those that a client has only tried because its first choice was refused.
func (in *Init) dropUndialedReceivers(attempts []isolate.Attempt) {
	m := &in.Draft.Manifest
	isDialed := func(name string) bool {
		return slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.Addr() == m.Destinations[name].Address })
	}
	for name, d := range m.Destinations {
		if d.Address != "" && !isDialed(name) {
			delete(m.Destinations, name)
			delete(in.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
		}
	}
}

// chooseFirstDestination puts a receiver in the place of a broker that has carried nothing.
func (in *Init) chooseFirstDestination(attempts []isolate.Attempt, seen *activity) {
	m, name := &in.Draft.Manifest, in.mostUsedReceiver(seen)
	if manifest.HasOwnConsumer(*m) {
		name = in.destinationOfConsumer(seen)
	}
	if count, _ := seen.sentTo(faults.Broker); count > 0 || name == "" {
		return
	}
	receiver := m.Destinations[name]
	isOtherKindGiven := in.isGiven[Broker.Key()] && receiver.Kind != m.Broker.Kind
	if isOtherKindGiven || in.isGiven[Topic.Key()] || !in.moveBrokerAside(attempts) {
		return
	}
	delete(m.Destinations, name)
	delete(in.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
	delete(in.Draft.Notes, "broker")
	in.setKind(brokers.Kind(receiver.Kind), fmt.Sprintf("The service spoke to %s at %s.", brokers.Of(receiver.Kind).DisplayName, describeReceiver(receiver)))
	m.Broker = receiver.Broker
}

// mostUsedReceiver returns "" if no further destination has got a message.
func (in *Init) mostUsedReceiver(seen *activity) (best string) {
	most := 0
	for _, name := range manifest.DestinationNames(in.Draft.Manifest) {
		if count, _ := seen.sentTo(faults.DestinationNamed(name)); count > most {
			best, most = name, count
		}
	}
	return best
}

// destinationOfConsumer returns the name of the HTTP receiver on whose port the only consumer listens, or "".
func (in *Init) destinationOfConsumer(seen *activity) string {
	for _, name := range manifest.DestinationNames(in.Draft.Manifest) {
		d := in.Draft.Manifest.Destinations[name]
		isItsPort := func(port int) bool { return strings.HasSuffix(d.Address, ":"+strconv.Itoa(port)) }
		if brokers.Of(d.Kind).CallsConsumer && slices.ContainsFunc(seen.of(manifest.RoleConsumer).listeningPorts, isItsPort) {
			return name
		}
	}
	return ""
}

// moveBrokerAside keeps the broker within reach of the processes that connect to it. It reports whether that is possible.
func (in *Init) moveBrokerAside(attempts []isolate.Attempt) bool {
	uses := slices.DeleteFunc(slices.Clone(attempts), func(a isolate.Attempt) bool { return a.LedTo != isolate.LedToBroker })
	switch m := &in.Draft.Manifest; {
	case len(uses) == 0:
	case brokerPattern.MatchString(string((&draft.Draft{Manifest: *m}).Render(""))): // that variable would lead to the receiver
		return false
	case in.destination().MayBeCache && in.sideServiceCommand(uses[0]) != nil:
		for _, a := range uses {
			if !slices.ContainsFunc(in.caches, func(known isolate.Attempt) bool { return known.Port == a.Port }) {
				in.caches = append(in.caches, a)
			}
		}
	case slices.ContainsFunc(uses, func(a isolate.Attempt) bool { return a.Addr() != uses[0].Addr() }): // a destination has one address
		return false
	default:
		key := in.putDestination(uses[0])
		m.Destinations[faults.Server(key).DestinationName()] = manifest.Destination{Broker: m.Broker, Address: uses[0].Addr()}
		in.Draft.Note(key, "The service connected to this broker, and sent it no message.")
	}
	return true
}
