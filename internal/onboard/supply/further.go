package supply

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the destinations after the first. Each other address that the service dials gets a server, which is
// tested if the publisher sends the orders' events there, or if a consumer calls it for each event.

// furtherAttempts returns the untried addresses that may be further destinations. There are none until the first one is known.
func (sup *Supplier) furtherAttempts(attempts []isolate.Attempt) (list []isolate.Attempt) {
	first := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker && !isolate.IsTelemetry(a) })
	if sup.Destination().IsAbsent || first < 0 && sup.mayChangeKind(attempts) {
		return nil
	}
	known := slices.Clone(sup.triedAddrs)
	if first >= 0 {
		known = append(known, attempts[first].Addr())
	}
	for _, a := range attempts {
		mayNeedTLS := !sup.Draft.Manifest.TLS && isHTTPS(a)
		mayBeWebhook := first >= 0 && (mayNeedTLS || sup.isCallOfMock(a))
		if (mayBeWebhook || mayBeFurtherDestination(a)) && !slices.Contains(known, sup.receiverOf(a)) {
			list, known = append(list, a), append(known, sup.receiverOf(a))
		}
	}
	return list[:min(len(list), manifest.MaxDestinations-len(sup.triedAddrs))]
}

func isHTTPS(a isolate.Attempt) bool { return a.Protocol == isolate.ProtocolTLS && a.Port%1000 == 443 }

// mayBeFurtherDestination takes a second HTTP host for another receiver, and a second host of a broker for a node of its cluster.
// Redis beside another destination is usually a cache.
func mayBeFurtherDestination(a isolate.Attempt) bool {
	d, isKnown := brokers.Find(func(d brokers.Descriptor) bool { return isolate.Protocol(d.Kind) == a.Protocol })
	if !isKnown || isolate.IsTelemetry(a) || d.MayBeCache {
		return false
	}
	return a.LedTo == "" || a.LedTo == isolate.LedToBroker && d.IsFinal
}

// adaptDestinations is the part of [Supplier.adapt] for the further destinations.
func (sup *Supplier) adaptDestinations(f *watch.Findings) (why string) {
	var reasons []string
	sup.retryDroppedDestinations(f)
	for _, a := range sup.furtherAttempts(f.Attempts) {
		switch hasPlacedOrders := f.Failure == nil || f.MayLackFurtherDestination(); {
		case isHTTPS(a) && hasPlacedOrders: // only the next start can show what it speaks
			sup.IsTLSOnTrial = f.Failure == nil || !f.TLSSigns.HasLeftAtGreeting // otherwise the first destination may need it too
			reasons = append(reasons, sup.OfferTLS(DescribeHandshake(a.Addr())))
		case isHTTPS(a):
		// A service that does not start without an HTTP server needs more of it than an empty answer.
		case hasPlacedOrders || !brokers.Of(a.Protocol).CallsConsumer:
			reasons = append(reasons, sup.addDestination(a))
		}
	}
	if reasons = append(reasons, sup.FitFurtherTopics(f.FurtherUses)...); len(reasons) > 0 {
		return strings.Join(reasons, " ")
	}
	if addr := sup.destinationThatMayNeedTLS(f); addr != "" {
		return sup.OfferTLS("The service connected to " + addr + ", which offered no TLS, and sent no message.")
	}
	if f.LacksEvents() && !f.IsUnpolled && len(sup.Draft.Manifest.Destinations) > 0 {
		return sup.dropFurtherDestinations()
	}
	return cmp.Or(sup.restoreMocks(f), sup.tryCacheAsDestination(f))
}

// dropFurtherDestinations lets one of them become the first after the next start, because the events may go only there.
func (sup *Supplier) dropFurtherDestinations() (why string) {
	for _, d := range sup.Draft.Manifest.Destinations {
		sup.droppedAddrs = append(sup.droppedAddrs, cmp.Or(d.Answer.Service, d.Address))
	}
	sup.Draft.Manifest.Destinations = nil
	return "No event reached the first destination, so the others are left out."
}

// retryDroppedDestinations makes them untried once the first destination works. Otherwise init would learn what a process does when
// its call is refused. It does so only once, because they may be what has kept the events away.
func (sup *Supplier) retryDroppedDestinations(f *watch.Findings) {
	hasEvents := f.OrdersWithEvent > 0 || f.HasConsumerFailedAtWork
	if hasEvents && len(sup.droppedAddrs) > 0 && !sup.hasRetriedDropped {
		sup.triedAddrs = slices.DeleteFunc(slices.Clone(sup.triedAddrs), func(addr string) bool { return slices.Contains(sup.droppedAddrs, addr) })
		sup.hasRetriedDropped = true
	}
}

// destinationThatMayNeedTLS returns the address of a further destination that was dialed in vain, or "". A client that requires
// STARTTLS leaves after the greeting. HTTP has no such upgrade.
func (sup *Supplier) destinationThatMayNeedTLS(f *watch.Findings) string {
	m := &sup.Draft.Manifest
	if m.TLS || f.Failure != nil && !f.MayLackFurtherDestination() {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(f.HasFurtherMessage)) {
		if d := m.Destinations[name]; !f.HasFurtherMessage[name] && !brokers.Of(d.Kind).CallsConsumer {
			return d.Address
		}
	}
	return ""
}

func (sup *Supplier) addDestination(a isolate.Attempt) (why string) {
	why = fmt.Sprintf("The service also spoke to %s at %s.", brokers.Of(a.Protocol).DisplayName, a.Addr())
	sup.Draft.Note(sup.PutDestination(a), "%s If these messages may get lost by design, write events: {place: []}.", why)
	return why
}

// PutDestination gives the connection a further destination, and returns the key of that.
func (sup *Supplier) PutDestination(a isolate.Attempt) draft.Key {
	m, name := &sup.Draft.Manifest, string(a.Protocol)
	for n := 2; m.Destinations[name].Kind != ""; n++ {
		name = fmt.Sprint(a.Protocol, n)
	}
	if m.Destinations == nil {
		m.Destinations = map[string]manifest.Destination{}
	}
	d := manifest.Destination{Broker: manifest.Broker{Kind: string(a.Protocol)}, Address: a.Addr()}
	if sup.isCallOfMock(a) {
		d.Address, d.Answer.Service = "", a.LedTo
	}
	m.Destinations[name], sup.triedAddrs = d, append(sup.triedAddrs, sup.receiverOf(a))
	return draft.Key(faults.DestinationNamed(name))
}

// FitFurtherTopics gives each destination the topics that were used there, and returns what the servers have refused.
func (sup *Supplier) FitFurtherTopics(usesByName map[string]brokerkey.Uses) (refusals []string) {
	m := &sup.Draft.Manifest
	for _, name := range slices.Sorted(maps.Keys(usesByName)) {
		d := m.Destinations[name]
		proposal := usesByName[name].Fit(d.Broker)
		for _, r := range proposal.Reasons {
			if d.Broker = proposal.Broker; r.IsRefusal {
				refusals = append(refusals, fmt.Sprintf("At %s, %s.", d.Address, r.What))
			}
		}
		m.Destinations[name] = d
	}
	return refusals
}
