package target

import (
	"slices"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// subscription says how far the latest process of an instance has come in asking the broker for messages.
type subscription struct{ isOpen, hasJoinedGroup atomic.Bool }

func (s *subscription) reset() {
	s.isOpen.Store(false)
	s.hasJoinedGroup.Store(false)
}

// ObserveSubscriptions takes what the proxies see. They call it under their lock.
func (g *Group) ObserveSubscriptions(o wire.Observation) {
	if o.Link.Server != faults.Broker || o.Event.Error != "" {
		return
	}
	in := g.Get(o.Link.Instance)
	if in == nil { // a later trial of the group may have a guest in any process
		return
	}
	s := &in.subscription
	switch kind := label.KindOf(o.Label); {
	case kind == label.KindPull, kind == label.KindDeliver:
		s.isOpen.Store(true)
	case kind == label.KindJoinGroup && in.hasFinishedFirstStart.Load(): // Kafka answers only when the session of the killed member has ended
		s.isOpen.Store(true)
	case o.Kind != wire.Reply && o.Kind != wire.OneWay: // the broker may still refuse the request
	case kind == label.KindSubscribe, kind == label.KindGet, kind == label.KindFindConsumer: // a push consumer of JetStream sends nothing else
		s.isOpen.Store(true)
	case kind == label.KindJoinGroup:
		s.hasJoinedGroup.Store(true)
	}
}

// HasSubscribed reports whether the broker keeps new messages for the instance. A member of a Kafka group fixes its position
// only just before it fetches, and one without a partition never fetches. Another replica's fetch counts for it.
func (in *Instance) HasSubscribed() bool {
	return in.subscription.isOpen.Load() || in.subscription.hasJoinedGroup.Load() && slices.ContainsFunc(in.group.withSpares(), func(other *Instance) bool {
		return other.ID.Role == in.ID.Role && other.subscription.isOpen.Load()
	})
}

// Runs reports whether the instance does the work of the role. An app or a relay may be a consumer too.
func (in *Instance) Runs(role faults.Role) bool {
	if in.ID.Is(role) || in.group == nil {
		return in.ID.Is(role)
	}
	guests := in.group.Guests.Load()
	return guests != nil && guests.Runs(in.ID.String(), role)
}
