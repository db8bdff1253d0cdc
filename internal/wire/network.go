package wire

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
)

// network holds the links and instances of a trial, together with their request counters. Board.mu guards it.
type network struct {
	links     map[faults.Link]*link
	instances map[faults.Instance]*instance
	roles     map[faults.Link]labelCounters // the key is a link with the wildcard index faults.Any
}

func (net network) add(l *link) error {
	if net.links[l.name] != nil {
		return fmt.Errorf("link %s: it has a proxy already", l.name)
	}
	l.instance = net.instance(l.name.Instance)
	l.instance.links = append(l.instance.links, l)
	anyReplica := l.name
	anyReplica.Index = faults.Any
	if net.roles[anyReplica] == nil {
		net.roles[anyReplica] = labelCounters{}
	}
	l.counters = linkAndRoleCounters{link: labelCounters{}, role: net.roles[anyReplica]}
	net.links[l.name] = l
	return nil
}

// remove removes l, which must be the most recently added link.
func (net network) remove(l *link) {
	delete(net.links, l.name)
	l.instance.links = l.instance.links[:len(l.instance.links)-1]
}

func (net network) instance(i faults.Instance) *instance {
	if net.instances[i] == nil {
		net.instances[i] = new(instance)
	}
	return net.instances[i]
}

// wakePipes wakes the forwarding goroutines of every connection.
func (net network) wakePipes() {
	for _, l := range net.links {
		l.wakePipes()
	}
}

// countersOf returns the request counters of the named link. It also returns how many connections of that link the
// codec could not decode.
func (net network) countersOf(name faults.Link) (s labelCounters, opaque int, known bool) {
	for _, l := range net.links {
		if name.Matches(l.name) {
			known = true
			opaque += l.opaqueConns
			if s = l.counters.link; name.Index == faults.Any {
				s = l.counters.role
			}
		}
	}
	return s, opaque, known
}

// countFinal returns how many requests with the label of p have a final number. It leaves out open requests that
// may still turn out to be idle, because an idle request is renumbered.
func (net network) countFinal(p faults.Point) int {
	s, _, known := net.countersOf(p.Link)
	if !known {
		return 0
	}
	n := s.of(p.Label).used()
	for _, l := range net.links {
		if !p.Link.Matches(l.name) {
			continue
		}
		for c := range l.conns {
			if c.openBegin != nil && c.openBegin.label == p.Label {
				n--
			}
			for _, x := range c.open {
				if !x.labelFinal && x.label == p.Label && c.live() {
					n--
				}
			}
		}
	}
	return n
}
