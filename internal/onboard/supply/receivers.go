package supply

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// MissingReceivers returns a connection to each address that should get a destination.
func (sup *Supplier) MissingReceivers(attempts []isolate.Attempt) (list []isolate.Attempt) {
	if sup.svc.Destination().IsAbsent {
		return nil
	}
	known := slices.Clone(sup.triedAddrs)
	for _, a := range attempts {
		if sup.needsReceiver(WithLikelyProtocol(a), attempts) && !slices.Contains(known, sup.receiverOf(a)) {
			list, known = append(list, a), append(known, sup.receiverOf(a))
		}
	}
	return list[:min(len(list), max(0, manifest.MaxDestinations-len(sup.svc.Draft.Manifest.Destinations)))]
}

func (sup *Supplier) needsReceiver(a isolate.Attempt, attempts []isolate.Attempt) bool {
	switch {
	case isolate.AsksAboutMachine(a):
		return false
	case sup.isCallOfMock(a):
		return true
	case isHTTPS(a):
		return !sup.svc.Draft.Manifest.TLS && !isolate.IsTelemetry(a)
	case a.LedTo != "", !mayBeFurtherDestination(a):
		return false
	case brokers.Kind(a.Protocol) == sup.svc.Destination().Kind: // it would have led there, but for its TLS
		return !sup.svc.Draft.Manifest.TLS
	}
	return brokers.Of(a.Protocol).IsFinal || !sup.mayChangeKind(attempts)
}

// WithLikelyProtocol goes by the port of a refused handshake, which saves a start. Some of Amazon's hosts are brokers.
func WithLikelyProtocol(a isolate.Attempt) isolate.Attempt {
	if a.Protocol != isolate.ProtocolTLS || a.TLSFailure != "" {
		return a
	}
	if d, ok := brokers.Find(func(d brokers.Descriptor) bool {
		return d.IsFinal && slices.Contains(d.Opening.Greeting.TLSPorts, a.Port)
	}); ok {
		a.Protocol = isolate.Protocol(d.Kind)
	} else if isHTTPS(a) && !strings.HasSuffix(a.Host, ".amazonaws.com") {
		a.Protocol = isolate.ProtocolHTTP
	}
	return a
}
