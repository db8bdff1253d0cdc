package supply

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the destinations after the first. Each other address that the service dials gets a server.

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

// PutDestination gives the connection a further destination, and returns the key of that.
func (sup *Supplier) PutDestination(a isolate.Attempt) draft.Key {
	m, name := &sup.svc.Draft.Manifest, string(a.Protocol)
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
	m := &sup.svc.Draft.Manifest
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
