package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// traffic is a map from a link's name to the link's wire events.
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

// addAs lists a guest's exchange under the link that it would have in a process of its own.
func (t traffic) addAs(link faults.Link, x *history.Exchange) {
	for _, e := range x.Events {
		t[link.String()] = append(t[link.String()], e.Wire)
	}
}

func (t traffic) links() []string { return slices.Sorted(maps.Keys(t)) }

// eventsBetween returns the events on the links from all instances of a role to a server, link after link.
func (t traffic) eventsBetween(role faults.Role, server faults.Server) (events []*history.Wire) {
	for _, link := range t.links() {
		isOwn := history.IsLinkBetween(link, role, server)
		for _, w := range t[link] {
			if isOwn || w.Guest != "" && history.PassesBetween(w, role, server) { // a guest uses the links of its host
				events = append(events, w)
			}
		}
	}
	return events
}

// summarizeBetween sums up what the links from all instances of a role to a server carried.
func (t traffic) summarizeBetween(role faults.Role, server faults.Server) *linkSummary {
	return summarize(t.eventsBetween(role, server))
}

func summarize(events []*history.Wire) *linkSummary {
	s := &linkSummary{countByLabel: map[label.Label]int{}, countByKind: map[label.Kind]int{}}
	for _, w := range events {
		s.add(w)
	}
	return s
}

// evidence lists the exchanges and the errors between a role and a server.
func (t traffic) evidence(role faults.Role, server faults.Server, names servers) []string {
	const maxLabels = 12
	s := t.summarizeBetween(role, server)
	if len(s.labels) == 0 {
		return nil
	}
	texts := mapSlice(s.labels, func(text string) string {
		if n := s.countByLabel[label.Of(text)]; n > 1 {
			return fmt.Sprintf("%s (%d times)", text, n)
		}
		return text
	})
	if len(texts) > maxLabels {
		texts = append(texts[:maxLabels], "...")
	}
	carried := fmt.Sprintf("the %s's link to %s carried: %s", role, serverName(server, names), strings.Join(texts, ", "))
	return append([]string{carried}, t.errorEvidence(role, server, names)...)
}

// errorEvidence lists the first errors with which a server answered a role.
func (t traffic) errorEvidence(role faults.Role, server faults.Server, names servers) (lines []string) {
	s := t.summarizeBetween(role, server)
	for _, e := range s.errors[:min(len(s.errors), maxExamples)] {
		lines = append(lines, fmt.Sprintf("%s answered the %s with an error: %s", serverName(server, names), role, truncate(e)))
	}
	return lines
}

// linkSummary sums up the traffic on one or more links.
type linkSummary struct {
	// wasConnected means that a connection was opened. isUnreadable means that a proxy could not decode a
	// connection, and whyUnreadable is the proxy's reason.
	wasConnected, isUnreadable bool
	whyUnreadable              string
	// hasTraffic means that a request, a one-way message or a push passed.
	hasTraffic bool
	// hasWrite means that a statement wrote data. hasCommit means that a transaction committed.
	hasWrite, hasCommit bool
	// labels, writtenTables and errors hold distinct values, in the order in which they first occurred.
	labels, writtenTables, errors []string
	countByLabel                  map[label.Label]int
	countByKind                   map[label.Kind]int
}

func (s *linkSummary) add(w *history.Wire) {
	l := label.Of(w.Label)
	s.wasConnected, s.isUnreadable = s.wasConnected || w.What == history.WireOpen, s.isUnreadable || w.What == history.WireOpaque
	switch w.What {
	case history.WireOpaque:
		s.whyUnreadable = cmp.Or(s.whyUnreadable, truncate(w.Error))
		return
	case history.WireReply, history.WireAnswered:
		s.hasWrite, s.hasCommit = s.hasWrite || w.Write, s.hasCommit || w.Ended == history.EndedCommit
		if w.Write && l.HasObject() && (l.Kind().WritesRows() || l.Kind() == label.KindCopy) {
			s.writtenTables = appendUnique(s.writtenTables, l.WordsAfterVerb())
		}
		if w.Error != "" {
			s.errors = appendUnique(s.errors, w.Label+": "+w.Error)
		}
	case history.WireOneWay, history.WirePush:
		s.hasTraffic = true
	default:
		s.hasTraffic = s.hasTraffic || w.What == history.WireRequest // a request's label is counted when its reply arrives
		return
	}
	if l != "" {
		s.labels = appendUnique(s.labels, w.Label)
		s.countByLabel[l]++
		s.countByKind[l.Kind()]++
	}
}

// isSilent reports whether nothing at all passed the proxies, readable or not.
func (s *linkSummary) isSilent() bool { return !s.hasTraffic && !s.isUnreadable }

func (s *linkSummary) describeWrittenTables() string {
	if len(s.writtenTables) == 0 {
		return "tables that its statements do not name"
	}
	return strings.Join(s.writtenTables, ", ")
}
