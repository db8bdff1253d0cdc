// Package routechange says how the routes of a service differ from those of its manifest, and applies such a change to them.
package routechange

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Kind says what has happened to a route, or to its outputs.
type Kind string

// These are all kinds.
const (
	RouteAdded     Kind = "route-added"
	RouteRenamed   Kind = "route-renamed"
	RouteRemoved   Kind = "route-removed"
	OutputsAdded   Kind = "outputs-added"
	EventRenamed   Kind = "event-renamed"
	OutputsRemoved Kind = "outputs-removed"
)

// Change is one difference.
type Change struct {
	Kind Kind `json:"kind"`
	// Route has its new name, if it was renamed.
	Route string `json:"route"`
	// Old and New are the two names of a renaming.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
	// Lines are those of the key owes that have come or gone.
	Lines []string `json:"lines,omitempty"`
}

func (c Change) String() string {
	lines := strings.Join(c.Lines, ", ")
	switch c.Kind {
	case RouteAdded:
		return c.Route + " is new, and owes " + lines
	case RouteRenamed:
		return c.Old + " is now " + c.New
	case RouteRemoved:
		return c.Route + " is gone, or your requests no longer reach it"
	case OutputsAdded:
		return c.Route + " also owes " + lines
	case EventRenamed:
		return c.Route + " sends " + c.New + " in place of " + c.Old
	default:
		return c.Route + " no longer leads to " + lines
	}
}

// IsLoss reports whether a manifest that accepts the change checks less.
func (c Change) IsLoss() bool { return c.Kind == RouteRemoved || c.Kind == OutputsRemoved }

// IsRenaming reports whether a route or an event has another name.
func (c Change) IsRenaming() bool { return c.Kind == RouteRenamed || c.Kind == EventRenamed }

// FindRenamedEvent looks for one listed event that has given way to one new event for the same destination. With more of either, nothing
// says which belong together.
func FindRenamedEvent(route string, listed, seen manifest.Route) (_ Change, isFound bool) {
	before, now := eventsIn(slices.Concat(listed.Owes, listed.Waives)), eventsIn(seen.Owes)
	gone, come := without(before, now), without(now, before)
	if owed := without(eventsIn(listed.Owes), now); len(owed) > 0 {
		gone = owed
	}
	if len(gone) != 1 || len(come) != 1 || gone[0].Destination() != come[0].Destination() {
		return Change{}, false
	}
	return Change{Kind: EventRenamed, Route: route, Old: gone[0].Type, New: come[0].Type}, true
}

// eventsIn leaves out the rows of jobs and the effects of consumers, whose loss is no matter of names.
func eventsIn(lines []string) (events []manifest.Owed) {
	for _, line := range lines {
		owed, err := manifest.ParseOwed(line)
		if _, isOfJob := manifest.EffectOfJob(line); err == nil && owed.Program == "" && !isOfJob {
			events = append(events, owed)
		}
	}
	return events
}

func without(events, others []manifest.Owed) []manifest.Owed {
	return lists.Keep(events, func(e manifest.Owed) bool {
		return !slices.ContainsFunc(others, func(other manifest.Owed) bool { return other.Type == e.Type })
	})
}

// ApplyToEntry renames an event, or takes lost lines away. What the consumers owe for an event stays due under its new name.
func (c Change) ApplyToEntry(entry manifest.Route) manifest.Route {
	rename := func(line string) string {
		if owed, _ := manifest.ParseOwed(line); owed.Type == c.Old {
			return c.New + strings.TrimPrefix(line, c.Old)
		}
		return line
	}
	if c.Kind == EventRenamed {
		entry.Owes, entry.Waives = mapLines(entry.Owes, rename), mapLines(entry.Waives, rename)
	}
	if c.Kind == OutputsRemoved {
		entry.Owes = lists.Keep(entry.Owes, func(line string) bool { return !slices.Contains(c.Lines, line) })
	}
	return entry
}

// mapLines keeps a missing list apart from an empty one.
func mapLines(lines []string, convert func(string) string) []string {
	if len(lines) == 0 {
		return lines
	}
	return lists.Map(lines, convert)
}

// Apply returns the routes after their renamings and losses. It adds nothing.
func Apply(listed map[string]manifest.Route, changes []Change) map[string]manifest.Route {
	routes := maps.Clone(listed)
	for _, c := range changes {
		switch c.Kind {
		case RouteRenamed:
			routes[c.New] = routes[c.Old]
			delete(routes, c.Old)
		case RouteRemoved:
			delete(routes, c.Route)
		case EventRenamed, OutputsRemoved:
			routes[c.Route] = c.ApplyToEntry(routes[c.Route])
			// An empty list would turn the route off, also once it has an output again.
			if left := routes[c.Route]; c.Kind == OutputsRemoved && len(left.Owes)+len(left.Once)+len(left.Waives) == 0 {
				delete(routes, c.Route)
			}
		case RouteAdded, OutputsAdded:
		}
	}
	return routes
}
