package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// This file finds the destinations after the first. Each other address that the service dials gets a server, which is
// tested if the publisher sends the orders' events there, or if a consumer calls it for each event.

// furtherTraffic is the part of [traffic] for these destinations.
type furtherTraffic struct {
	messagesByRole map[faults.Role][]infer.FurtherMessage
	usesByName     map[string]*brokerkey.Collector
	hasMessage     map[string]bool
}

func (t *furtherTraffic) observe(name string, o wire.Observation, limitForEach int, isPlacing bool) {
	if t.usesByName == nil {
		t.usesByName, t.messagesByRole = map[string]*brokerkey.Collector{}, map[faults.Role][]infer.FurtherMessage{}
		t.hasMessage = map[string]bool{}
	}
	t.hasMessage[name] = t.hasMessage[name] || recorder.IsPublish(o)
	t.usesByName[name] = cmp.Or(t.usesByName[name], &brokerkey.Collector{})
	t.usesByName[name].Observe(o)
	role := faults.Role(o.Link.Role)
	if m := o.Event.Message; m != nil && recorder.IsPublish(o) && len(t.messagesByRole[role]) < limitForEach*len(t.usesByName) {
		t.messagesByRole[role] = append(t.messagesByRole[role], infer.FurtherMessage{Message: recorder.MessageOf(m), Destination: name, IsDuringRequest: isPlacing && role == faults.App})
	}
}

// furtherMessages leaves out what an app sends beside its relay, because that does not come from the outbox.
func (w *watcher) furtherMessages() (list []infer.FurtherMessage) {
	w.traffic.withLock(func() { list = slices.Clone(w.traffic.further.messagesByRole[w.live.Publisher]) })
	return w.withoutCallsOfGuest(w.live.Publisher, list)
}

func (w *watcher) lacksDestination() bool {
	return w.LacksDestination != nil && w.LacksDestination(w.live.Instances.Attempts())
}

// awaitFurtherMessages gives a slower worker the time to catch up with the one that serves the first destination.
func (w *watcher) awaitFurtherMessages(ctx context.Context, orderCount int) error {
	return w.awaitRelay(ctx, usualPollTime, always, func() (bool, error) {
		countByName := map[string]int{}
		for _, m := range w.furtherMessages() {
			countByName[m.Destination]++
		}
		for _, c := range w.live.CallsOf(faults.Consumer) {
			countByName[c.Destination]++
		}
		isBehind := func(name string) bool { return countByName[name] < orderCount }
		return w.lacksDestination() || !slices.ContainsFunc(manifest.DestinationNames(w.Target.Manifest), isBehind), nil
	})
}

func (w *watcher) inferDestinations(seen infer.Seen) {
	w.found.Further, seen.FurtherMessages = map[string]infer.Destination{}, w.furtherMessages() // a slow worker has had more time
	for name := range w.Target.Destinations {
		w.found.Further[name] = seen.InferDestination(name, w.found.Place.ID != "", w.found.Committed.Value)
	}
}

// furtherAttempts returns the untried addresses that may be further destinations. There are none until the first one is known.
func (in *Init) furtherAttempts(attempts []isolate.Attempt) (list []isolate.Attempt) {
	first := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker && !isolate.IsTelemetry(a) })
	if in.destination().IsAbsent || first < 0 && in.mayChangeKind(attempts) {
		return nil
	}
	known := slices.Clone(in.triedAddrs)
	if first >= 0 {
		known = append(known, attempts[first].Addr())
	}
	for _, a := range attempts {
		mayNeedTLS := !in.Draft.Manifest.TLS && isHTTPS(a)
		mayBeWebhook := first >= 0 && (mayNeedTLS || in.isCallOfMock(a))
		if (mayBeWebhook || mayBeFurtherDestination(a)) && !slices.Contains(known, in.receiverOf(a)) {
			list, known = append(list, a), append(known, in.receiverOf(a))
		}
	}
	return list[:min(len(list), manifest.MaxDestinations-len(in.triedAddrs))]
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

// adaptDestinations is the part of [Init.adapt] for the further destinations.
func (in *Init) adaptDestinations(f *Findings) (why string) {
	var reasons []string
	in.retryDroppedDestinations(f)
	for _, a := range in.furtherAttempts(f.Attempts) {
		switch hasPlacedOrders := f.Failure == nil || f.mayLackFurtherDestination(); {
		case isHTTPS(a) && hasPlacedOrders: // only the next start can show what it speaks
			in.isTLSOnTrial = f.Failure == nil || !f.tlsSigns.HasLeftAtGreeting // otherwise the first destination may need it too
			reasons = append(reasons, in.OfferTLS(describeHandshake(a.Addr())))
		case isHTTPS(a):
		// A service that does not start without an HTTP server needs more of it than an empty answer.
		case hasPlacedOrders || !brokers.Of(a.Protocol).CallsConsumer:
			reasons = append(reasons, in.addDestination(a))
		}
	}
	if reasons = append(reasons, in.fitFurtherTopics(f)...); len(reasons) > 0 {
		return strings.Join(reasons, " ")
	}
	if addr := in.destinationThatMayNeedTLS(f); addr != "" {
		return in.OfferTLS("The service connected to " + addr + ", which offered no TLS, and sent no message.")
	}
	if f.lacksEvents() && !f.IsUnpolled && len(in.Draft.Manifest.Destinations) > 0 {
		return in.dropFurtherDestinations()
	}
	return cmp.Or(in.restoreMocks(f), in.tryCacheAsDestination(f))
}

// dropFurtherDestinations lets one of them become the first after the next start, because the events may go only there.
func (in *Init) dropFurtherDestinations() (why string) {
	for _, d := range in.Draft.Manifest.Destinations {
		in.droppedAddrs = append(in.droppedAddrs, cmp.Or(d.Answer.Service, d.Address))
	}
	in.Draft.Manifest.Destinations = nil
	return "No event reached the first destination, so the others are left out."
}

// retryDroppedDestinations makes them untried once the first destination works. Otherwise init would learn what a process does when
// its call is refused. It does so only once, because they may be what has kept the events away.
func (in *Init) retryDroppedDestinations(f *Findings) {
	hasEvents := f.OrdersWithEvent > 0 || f.hasConsumerFailedAtWork
	if hasEvents && len(in.droppedAddrs) > 0 && !in.hasRetriedDropped {
		in.triedAddrs = slices.DeleteFunc(slices.Clone(in.triedAddrs), func(addr string) bool { return slices.Contains(in.droppedAddrs, addr) })
		in.hasRetriedDropped = true
	}
}

// destinationThatMayNeedTLS returns the address of a further destination that was dialed in vain, or "". A client that requires
// STARTTLS leaves after the greeting. HTTP has no such upgrade.
func (in *Init) destinationThatMayNeedTLS(f *Findings) string {
	m := &in.Draft.Manifest
	if m.TLS || f.Failure != nil && !f.mayLackFurtherDestination() {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(f.hasFurtherMessage)) {
		if d := m.Destinations[name]; !f.hasFurtherMessage[name] && !brokers.Of(d.Kind).CallsConsumer {
			return d.Address
		}
	}
	return ""
}

func (in *Init) addDestination(a isolate.Attempt) (why string) {
	why = fmt.Sprintf("The service also spoke to %s at %s.", brokers.Of(a.Protocol).DisplayName, a.Addr())
	in.Draft.Note(in.putDestination(a), "%s If these messages may get lost by design, write events: {place: []}.", why)
	return why
}

// putDestination gives the connection a further destination, and returns the key of that.
func (in *Init) putDestination(a isolate.Attempt) draft.Key {
	m, name := &in.Draft.Manifest, string(a.Protocol)
	for n := 2; m.Destinations[name].Kind != ""; n++ {
		name = fmt.Sprint(a.Protocol, n)
	}
	if m.Destinations == nil {
		m.Destinations = map[string]manifest.Destination{}
	}
	d := manifest.Destination{Broker: manifest.Broker{Kind: string(a.Protocol)}, Address: a.Addr()}
	if in.isCallOfMock(a) {
		d.Address, d.Answer.Service = "", a.LedTo
	}
	m.Destinations[name], in.triedAddrs = d, append(in.triedAddrs, in.receiverOf(a))
	return draft.Key(faults.DestinationNamed(name))
}

// fitFurtherTopics gives each destination the topics that were used there, and returns what the servers have refused.
func (in *Init) fitFurtherTopics(f *Findings) (refusals []string) {
	m := &in.Draft.Manifest
	for _, name := range slices.Sorted(maps.Keys(f.furtherUses)) {
		d := m.Destinations[name]
		proposal := f.furtherUses[name].Uses().Fit(d.Broker)
		for _, r := range proposal.Reasons {
			if d.Broker = proposal.Broker; r.IsRefusal {
				refusals = append(refusals, fmt.Sprintf("At %s, %s.", d.Address, r.What))
			}
		}
		m.Destinations[name] = d
	}
	return refusals
}

// takeDestinations puts their keys into the draft. One that cannot be judged stays as a stub, because a relay that cannot reach it
// would fail for no fault of its own.
func (in *Init) takeDestinations(f *Findings) {
	m := &in.Draft.Manifest
	for _, name := range slices.Sorted(maps.Keys(f.Further)) {
		m.Destinations[name] = in.completeDestination(name, f.Further[name], f.callersOf(name))
	}
	if in.isTLSOnTrial && len(m.Destinations) == 0 && !in.destination().CallsConsumer { // the HTTPS calls carried no events
		m.TLS = false
		delete(in.Draft.Notes, "tls")
	}
}

func (in *Init) completeDestination(name string, found infer.Destination, callers []string) manifest.Destination {
	d, key := in.Draft.Manifest.Destinations[name], draft.Key(faults.DestinationNamed(name))
	if found.WhyNot != "" {
		text := fmt.Sprintf("%s at %s only accepts what it gets, and is not tested, because %s. If events are due there, correct its keys event and events.", brokers.Of(d.Kind).DisplayName, describeReceiver(d), found.WhyNot)
		if len(callers) > 0 {
			text = fmt.Sprintf("The calls of %s to %s are tested as effects.", strings.Join(callers, " and "), describeReceiver(d))
		}
		in.Draft.Notes[key], d.Events = []string{text}, map[string][]string{manifest.OperationPlace: {}}
		in.Tell("seen", text)
		return d
	}
	if found.Doubt != "" {
		in.Tell("seen", fmt.Sprintf("Check %s.events, because %s.", key, found.Doubt))
	}
	in.Tell("seen", fmt.Sprintf("The events also go to %s, which is tested as %s.", describeReceiver(d), key))
	if d.Event, d.Events = found.Rules(), found.Events; d.Events == nil && len(callers) > 0 { // the default would then be no event
		d.Events = map[string][]string{manifest.OperationPlace: {manifest.OperationPlace}}
	}
	for rule, k := range map[draft.Key]infer.Key{"each": found.Each, "when": found.When, "order": found.Order, "id": found.ID, "type": found.Type} {
		in.Draft.Note(key+".event."+rule, "%s", k.Why)
	}
	return d
}

func (f *Findings) callersOf(destination string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.EffectsByProgram)), func(key string) bool { return !f.EffectsByProgram[key].Footprint.Calls(destination) })
}

// mayLackFurtherDestination also covers a consumer that fails at its call.
func (f *Findings) mayLackFurtherDestination() bool {
	return f.mayLackDestination() || f.hasConsumerFailedAtWork
}
