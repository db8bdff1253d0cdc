package wire

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// linkRegistry holds the links and instances of a trial, together with their request counters. Board.mu guards it.
type linkRegistry struct {
	linksByName     map[faults.Link]*link
	instancesByName map[faults.Instance]*instance
	countersByRole  map[faults.Link]labelCounters // the key is a link with the wildcard index faults.Any
}

func (net linkRegistry) add(l *link) error {
	if net.linksByName[l.name] != nil {
		return fmt.Errorf("link %s: it has a proxy already", l.name)
	}
	l.instance = net.instance(l.name.Instance)
	l.instance.links = append(l.instance.links, l)
	anyReplica := l.name
	anyReplica.Index = faults.Any
	if net.countersByRole[anyReplica] == nil {
		net.countersByRole[anyReplica] = labelCounters{}
	}
	l.requestCounters = linkAndRoleCounters{link: labelCounters{}, role: net.countersByRole[anyReplica]}
	net.linksByName[l.name] = l
	return nil
}

func (net linkRegistry) remove(l *link) {
	delete(net.linksByName, l.name)
	l.instance.links = slices.DeleteFunc(l.instance.links, func(other *link) bool { return other == l })
}

func (net linkRegistry) instance(i faults.Instance) *instance {
	if net.instancesByName[i] == nil {
		net.instancesByName[i] = new(instance)
	}
	return net.instancesByName[i]
}

// wakeForwarders wakes the forwarding goroutines of every connection.
func (net linkRegistry) wakeForwarders() {
	for _, l := range net.linksByName {
		l.wakeForwarders()
	}
}

// requestCountersOf returns the request counters of the named link. It also returns how many connections of that link the
// codec could not decode.
func (net linkRegistry) requestCountersOf(name faults.Link) (s labelCounters, opaque int, known bool) {
	for _, l := range net.linksByName {
		if name.Matches(l.name) {
			known = true
			opaque += l.undecodableConnCount
			if s = l.requestCounters.link; name.Index == faults.Any {
				s = l.requestCounters.role
			}
		}
	}
	return s, opaque, known
}

// countRequestsWithFinalNumber returns how many requests with the label of p have a number that can no longer change. An
// unanswered request that may turn out to be an idle poll is not counted, because idle polls are numbered
// separately.
func (net linkRegistry) countRequestsWithFinalNumber(p faults.Point) int {
	s, _, known := net.requestCountersOf(p.Link)
	if !known {
		return 0
	}
	n := s.countOf(p)
	for _, l := range net.linksByName {
		if !p.Link.Matches(l.name) {
			continue
		}
		for c := range l.conns {
			if c.openTransactionBeginRequest != nil && c.openTransactionBeginRequest.label == p.Label {
				n--
			}
			for _, x := range c.openRequestsByID {
				if !x.isLabelFinal && x.label == p.Label && c.isLive() {
					n--
				}
			}
		}
	}
	return n
}
