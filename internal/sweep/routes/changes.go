package routes

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
)

// This file notes how the service has changed since its manifest was written.

// listedEntry returns what the manifest says about a route, with the names of today. So its waivers and the effects of its consumers
// still count after a renaming.
func (f *finder) listedEntry(name string, l *lesson) manifest.Route {
	listedName := name
	if former := f.formerNameOf(name, l); former != "" {
		listedName = former
		f.found.Changes = append(f.found.Changes, routechange.Change{Kind: routechange.RouteRenamed, Route: name, Old: former, New: name})
	}
	entry := manifest.EntryOfRoute(f.run.Target.Manifest, listedName)
	seen := manifest.Route{Owes: lists.Keep(l.entry.Owes, func(line string) bool { return !f.isWaivedEverywhere(line) })}
	listed := f.run.Target.Routes[listedName]
	if c, isRenamed := routechange.FindRenamedEvent(name, listed, seen); isRenamed && !f.isListedElsewhere(c.New) {
		f.found.Changes, entry = append(f.found.Changes, c), c.ApplyToEntry(entry)
	}
	return entry
}

func (f *finder) isWaivedEverywhere(line string) bool {
	return manifest.Route{Waives: f.run.Target.Requests.Waives}.IsWaived(line)
}

// isListedElsewhere is true of an event that was no new name, so that a route which sends it in place of its own has a bug.
func (f *finder) isListedElsewhere(event string) bool {
	for _, entry := range f.run.Target.Routes {
		if slices.Contains(entry.Owes, event) {
			return true
		}
	}
	return false
}

// formerNameOf returns the only listed route that no request has reached, and that has owed what this new one does. Otherwise it returns "".
func (f *finder) formerNameOf(name string, l *lesson) string {
	if _, isListed := f.run.Target.Routes[name]; isListed || f.commandFailure != "" {
		return ""
	}
	var formerNames []string
	for listedName, entry := range f.run.Target.Routes {
		isReached := slices.Contains(f.playedNames, baseName(listedName)) || f.failureByName[baseName(listedName)] != ""
		if !isReached && l.doesAllOf(entry) && !f.wasRenamed(listedName) {
			formerNames = append(formerNames, listedName)
		}
	}
	if len(formerNames) != 1 {
		return ""
	}
	return formerNames[0]
}

func (f *finder) wasRenamed(listedName string) bool {
	return slices.ContainsFunc(f.found.Changes, func(c routechange.Change) bool { return c.Kind == routechange.RouteRenamed && c.Old == listedName })
}

// noteOutputs compares a judged route with its entry. A manifest without any routes has left them all to the run.
func (f *finder) noteOutputs(r *route.Route, entry manifest.Route) {
	if len(f.run.Target.Routes) == 0 {
		return
	}
	note := func(kind routechange.Kind, lines []string) {
		if len(lines) > 0 {
			f.found.Changes = append(f.found.Changes, routechange.Change{Kind: kind, Route: r.Name, Lines: lines})
		}
	}
	if len(route.LinesOf(entry)) == 0 {
		note(routechange.RouteAdded, route.LinesOf(r.Entry()))
		return
	}
	note(routechange.OutputsRemoved, r.LostLines)
	note(routechange.OutputsAdded, lists.Keep(r.Entry().Owes, func(line string) bool { return !slices.Contains(entry.Owes, line) }))
}

// noteMissingRoute takes a listed route that no lesson has shown. If a request or the command has failed, it may still exist.
func (f *finder) noteMissingRoute(name string) {
	if f.commandFailure == "" && f.failureByName[baseName(name)] == "" {
		f.found.Changes = append(f.found.Changes, routechange.Change{Kind: routechange.RouteRemoved, Route: name})
	}
}
