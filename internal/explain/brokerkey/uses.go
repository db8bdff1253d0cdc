// Package brokerkey works out the manifest's key broker from what a target asks of the broker. The doctor uses the
// result to name what is missing, and init to write the key. The package does no I/O.
package brokerkey

import (
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxUsesOfEachKind limits the uses that are kept, because a target may put an order's id into each name.
const maxUsesOfEachKind = 128

// Use is what a role did with a destination. A publish has no kind, because only the broker's kind tells it.
type Use struct {
	Role faults.Role
	frame.Destination
}

// Uses are the distinct uses of a trial, in the order in which they first occurred.
type Uses []Use

// Collector gathers [Uses] from the proxies. The zero value is ready, and safe for concurrent use.
type Collector struct {
	mu         sync.Mutex
	uses       Uses
	countByUse map[frame.DestinationUse]int
}

// Observe notes the destinations that an observation shows.
func (c *Collector) Observe(o wire.Observation) {
	role := faults.Role(o.Link.Role).Base()
	switch m := o.Event.Message; {
	case o.Kind == wire.Noted:
		for _, d := range o.Event.Destinations {
			c.add(Use{role, d})
		}
	case m != nil && label.KindOf(o.Label).IsPublish() && (o.Kind == wire.Request || o.Kind == wire.OneWay):
		c.add(Use{role, frame.Destination{Name: m.Subject, Use: frame.Published}})
	}
}

func (c *Collector) add(u Use) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isSame := func(known Use) bool {
		return known.Role == u.Role && known.Use == u.Use && known.Kind == u.Kind && known.Name == u.Name
	}
	if isInternal(u.Destination) || c.countByUse[u.Use] == maxUsesOfEachKind || slices.ContainsFunc(c.uses, isSame) {
		return
	}
	if c.countByUse == nil {
		c.countByUse = map[frame.DestinationUse]int{}
	}
	c.countByUse[u.Use]++
	c.uses = append(c.uses, u)
}

// Uses returns what was collected so far.
func (c *Collector) Uses() Uses {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.uses)
}

// isInternal reports whether a destination belongs to the broker or to a client library, and holds no events.
func isInternal(d frame.Destination) bool {
	prefixes := []string{"$", "__", "amq.gen-", "amq.rabbitmq."}
	if d.Kind == frame.Stream {
		prefixes = []string{"KV_", "OBJ_"}
	}
	return d.Name == "" || slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(d.Name, p) })
}

// where returns the uses that match.
func (list Uses) where(matches func(Use) bool) Uses {
	return slices.DeleteFunc(slices.Clone(list), func(u Use) bool { return !matches(u) })
}

func (list Uses) with(use frame.DestinationUse) Uses {
	return list.where(func(u Use) bool { return u.Use == use })
}

func (list Uses) ofKind(kind frame.DestinationKind) Uses {
	return list.where(func(u Use) bool { return u.Kind == kind })
}

func (list Uses) has(name string) bool {
	return slices.ContainsFunc(list, func(u Use) bool { return u.Name == name })
}

// missing returns the destinations that a role missed and that no role created. Many clients look for a destination
// before they create it.
func (list Uses) missing() Uses {
	return list.with(frame.Missed).where(func(u Use) bool { return !list.with(frame.Declared).ofKind(u.Kind).has(u.Name) })
}

// AfterFailureOf returns the uses as they count when a role has failed. It may not have asked again for what it has missed at first: in
// production its topics are there before it starts.
func (list Uses) AfterFailureOf(role faults.Role) Uses {
	list = slices.Clone(list)
	for i, u := range list {
		if u.Role == role.Base() && u.Use == frame.MissedAtFirst {
			list[i].Use = frame.Missed
		}
	}
	return list
}

// MayMissUnnamedTopic reports whether the role has listed all topics, and has not published or created any. A client such as
// kafka-go looks its topic up in that list, so the name of a missing topic never reaches the broker.
func (list Uses) MayMissUnnamedTopic(role faults.Role) bool {
	own := list.where(func(u Use) bool { return u.Role == role })
	return len(own.with(frame.Listed)) > 0 && len(own.with(frame.Published))+len(own.with(frame.Declared)) == 0
}

// HasMissedAny reports whether the role has missed a destination that no role has created.
func (list Uses) HasMissedAny(role faults.Role) bool {
	return slices.ContainsFunc(list.missing(), func(u Use) bool { return u.Role == role })
}

// RolesThatOnlyAsked returns those that have missed a destination, and have not published to it. It leaves out what the earlier
// uses have missed.
func (list Uses) RolesThatOnlyAsked(earlier Uses) (roles []faults.Role) {
	for _, u := range list.missing().where(func(u Use) bool { return !earlier.missing().has(u.Name) }) {
		if own := list.where(func(other Use) bool { return other.Role == u.Role }); !own.with(frame.Published).has(u.Name) {
			roles = append(roles, u.Role)
		}
	}
	return roles
}

// RefusedTopics returns the missed destinations to which a role has published.
func (list Uses) RefusedTopics() (names []string) {
	for _, u := range list.missing().where(func(u Use) bool { return list.with(frame.Published).has(u.Name) }) {
		names = append(names, u.Name)
	}
	return names
}
