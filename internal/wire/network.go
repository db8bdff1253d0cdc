package wire

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
)

// network holds the links and instances of a trial, and the counters that number their exchanges.
// The board's lock guards it.
type network struct {
	links     map[faults.Link]*link
	instances map[faults.Instance]*instance
	roles     map[faults.Link]labelCounters // by link with the index Any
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

// remove takes back the link that was added last.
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

// wakePipes wakes both pipes of every connection.
func (net network) wakePipes() {
	for _, l := range net.links {
		l.wakePipes()
	}
}

// countersOf returns the counters that a point on the named link uses, and how many connections of that link the codec
// could not read.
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

// countFinal counts the exchanges with the point's label whose number is final. It leaves out open exchanges that may
// still give their number back.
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
