package plan

import (
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// This file gives each of several consumer programs the cells that it would get alone.

// programs returns the roles in the order in which they handle an event, with each consumer program.
func (r *parsedRun) programs() []faults.Role {
	return append([]faults.Role{faults.App, faults.Relay}, r.traffic.View.Trial.ConsumerPrograms()...)
}

// forEachConsumer calls find once for each consumer program, with the traffic of the others left out, and joins the sites.
func (l *anchorLocator) forEachConsumer(find func(*anchorLocator) []anchorSite) (sites []anchorSite) {
	programs := l.run.traffic.View.Trial.ConsumerPrograms()
	if len(programs) == 1 {
		return find(l)
	}
	for i, program := range programs {
		alone := *l.run
		alone.exchanges = slices.DeleteFunc(slices.Clone(alone.exchanges), func(e *history.Exchange) bool { return e.IsOfOtherConsumer(program) })
		for _, site := range find(newAnchorLocator(&alone, l.options)) {
			isListed := slices.ContainsFunc(sites, func(known anchorSite) bool { return reflect.DeepEqual(known, site) }) // a host has sites of its own
			if i == 0 || history.GuestsOf(l.run.traffic.View.Trial).Runs(site.link.String(), program) && !isListed {
				sites = append(sites, site)
			}
		}
	}
	return sites
}

// firstCellOfEachConsumer returns the first cell. If that hits a consumer, the first cell of each other program follows.
func firstCellOfEachConsumer(cells []Cell) (first []Cell) {
	for i, c := range cells {
		on := c.Fault.Target()
		isNew := !slices.ContainsFunc(first, func(known Cell) bool { return known.Fault.Target().Role == on.Role })
		if i == 0 || isNew && on.Is(faults.Consumer) && cells[0].Fault.Target().Is(faults.Consumer) {
			first = append(first, c)
		}
	}
	return first
}

// areAlike reports whether two steps do the same. The steps of a consumer are like those of no other program.
func areAlike(a, b eventpath.Step) bool {
	hasConsumer := a.Last().Role() == faults.Consumer || b.Last().Role() == faults.Consumer
	if hasConsumer && a.Last().Program() != b.Last().Program() {
		return false
	}
	return a.Kind == b.Kind && a.Changes == b.Changes && a.Last().Link.Server == b.Last().Link.Server
}
