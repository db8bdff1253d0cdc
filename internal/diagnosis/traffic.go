package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// traffic holds the wire events of each link, by the link's name.
type traffic map[string][]*history.Wire

func newTraffic(h []history.Event) traffic {
	t := traffic{}
	for _, e := range h {
		if e.Wire != nil {
			t[e.Wire.Link] = append(t[e.Wire.Link], e.Wire)
		}
	}
	return t
}

func (t traffic) links() []string { return slices.Sorted(maps.Keys(t)) }

// on sums up what the links carried.
func (t traffic) on(links ...string) *linkSummary {
	s := &linkSummary{counts: map[label.Label]int{}}
	for _, link := range links {
		for _, w := range t[link] {
			s.add(w)
		}
	}
	return s
}

// between sums up what the links from all instances of a role to a server carried.
func (t traffic) between(role faults.Role, server faults.Server) *linkSummary {
	return t.on(slices.DeleteFunc(t.links(), func(link string) bool { return !history.Joins(link, role, server) })...)
}

// evidence lists the exchanges and the errors between a role and a server.
func (t traffic) evidence(role faults.Role, server faults.Server) []string {
	const maxLabels = 12
	s := t.between(role, server)
	if len(s.labels) == 0 {
		return nil
	}
	texts := mapSlice(s.labels, func(text string) string {
		if n := s.counts[label.Of(text)]; n > 1 {
			return fmt.Sprintf("%s (%d times)", text, n)
		}
		return text
	})
	if len(texts) > maxLabels {
		texts = append(texts[:maxLabels], "...")
	}
	lines := []string{fmt.Sprintf("the %s's link to %s carried: %s", role, serverName(server), strings.Join(texts, ", "))}
	for _, e := range s.errors[:min(len(s.errors), maxExamples)] {
		lines = append(lines, fmt.Sprintf("%s answered the %s with an error: %s", serverName(server), role, truncate(e)))
	}
	return lines
}

// linkSummary sums up the traffic on one or more links.
type linkSummary struct {
	// connected means that a connection was opened, and unreadable that a proxy could not decode one.
	connected, unreadable bool
	// used means that a request, a one-way message or a push passed.
	used bool
	// wrote and committed mean that a statement wrote, and that a transaction committed.
	wrote, committed bool
	// labels, writtenTables and errors hold distinct values, in the order in which they first occurred.
	labels, writtenTables, errors []string
	counts                        map[label.Label]int
}

func (s *linkSummary) add(w *history.Wire) {
	l := label.Of(w.Label)
	s.connected, s.unreadable = s.connected || w.What == history.WireOpen, s.unreadable || w.What == history.WireOpaque
	switch w.What {
	case history.WireReply, history.WireAnswered:
		s.wrote, s.committed = s.wrote || w.Write, s.committed || w.Ended == history.EndedCommit
		if w.Write && l.Object() != "" && slices.Contains([]label.Label{label.Insert, label.Update, label.Delete, label.Merge, "copy"}, l.Verb()) {
			s.writtenTables = appendUnique(s.writtenTables, l.Object())
		}
		if w.Error != "" {
			s.errors = appendUnique(s.errors, w.Label+": "+w.Error)
		}
	case history.WireOneWay, history.WirePush:
		s.used = true
	default:
		s.used = s.used || w.What == history.WireRequest // its label is counted with the reply
		return
	}
	if l != "" {
		s.labels = appendUnique(s.labels, w.Label)
		s.counts[l]++
	}
}

// isSilent reports whether nothing at all passed the proxies, readable or not.
func (s *linkSummary) isSilent() bool { return !s.used && !s.unreadable }

func (s *linkSummary) tablesText() string {
	if len(s.writtenTables) == 0 {
		return "tables that its statements do not name"
	}
	return strings.Join(s.writtenTables, ", ")
}
