package watch

import (
	"cmp"
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
)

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

// FurtherUses is like [Watcher.Uses] for each destination after the first.
func (w *Watcher) FurtherUses() map[string]brokerkey.Uses {
	usesByName := map[string]brokerkey.Uses{}
	w.traffic.withLock(func() {
		for name, c := range w.traffic.further.usesByName {
			usesByName[name] = c.Uses()
		}
	})
	return usesByName
}

// furtherMessages leaves out what an app sends beside its relay, because that does not come from the outbox.
func (w *Watcher) furtherMessages() (list []infer.FurtherMessage) {
	w.traffic.withLock(func() { list = slices.Clone(w.traffic.further.messagesByRole[w.Live.Publisher]) })
	return w.withoutCallsOfGuest(w.Live.Publisher, list)
}

func (w *Watcher) lacksDestination() bool {
	return w.LacksDestination != nil && w.LacksDestination(w.Live.Instances.Attempts())
}

// awaitFurtherMessages gives a slower worker the time to catch up with the one that serves the first destination.
func (w *Watcher) awaitFurtherMessages(ctx context.Context, orderCount int) error {
	return w.awaitRelay(ctx, UsualPollTime, always, func() (bool, error) {
		countByName := map[string]int{}
		for _, m := range w.furtherMessages() {
			countByName[m.Destination]++
		}
		for _, c := range w.Live.CallsOf(faults.Consumer) {
			countByName[c.Destination]++
		}
		isBehind := func(name string) bool { return countByName[name] < orderCount }
		return w.lacksDestination() || !slices.ContainsFunc(manifest.DestinationNames(w.Target.Manifest), isBehind), nil
	})
}

func (w *Watcher) inferDestinations(seen infer.Seen) {
	w.Found.Further, seen.FurtherMessages = map[string]infer.Destination{}, w.furtherMessages() // a slow worker has had more time
	for name := range w.Target.Destinations {
		w.Found.Further[name] = seen.InferDestination(name, w.Found.Place.ID != "", w.Found.Committed.Value)
	}
}
