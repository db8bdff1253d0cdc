package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// The map has a row for each way out of the service, with all routes that take it. So it grows with the ways, and not with the routes.

// nodeStatus is also a class of page.css. The worst comes last.
type nodeStatus int

const (
	untested nodeStatus = iota
	clean
	warned
	broken
)

func (s nodeStatus) String() string { return [...]string{"untested", "clean", "warned", "broken"}[s] }

// mapNode is a route, a table, a process or a destination.
type mapNode struct {
	Name   string
	Status nodeStatus
	// Violation is the number of its worst one on the page, or 0.
	Violation int
}

// mapRow has no nodes in a column that its way lacks.
type mapRow struct {
	Routes, Tables, Senders, Destinations, Consumers []mapNode
}

// mapPart is the column in which a bug lies. Only a consumer has a name.
type mapPart struct {
	isRelay  bool
	consumer faults.Role
}

// partOf goes by the process that the fault has hit, unless the cause names the relay.
func partOf(s Sighting) mapPart {
	programs := lists.Map(faultedPrograms(s.Fault, false), func(name string) faults.Role { return faults.Role(name) })
	if i := slices.IndexFunc(programs, func(r faults.Role) bool { return r.Base() == faults.Consumer }); i >= 0 {
		return mapPart{consumer: programs[i]}
	}
	return mapPart{isRelay: IsInRelay(s) || s.Outcome != "" && slices.Contains(programs, faults.Relay)}
}

type systemMap struct {
	result Result
	cases  []htmlPageViolation
}

func newSystemMap(r Result, cases []htmlPageViolation) (rows []mapRow) {
	var ways []Way
	routesByWay := map[string][]Route{}
	for _, route := range r.Routes {
		if len(route.Ways) == 0 {
			route.Ways = []Way{{}}
		}
		for _, way := range route.Ways {
			key := fmt.Sprint(way)
			if routesByWay[key] == nil {
				ways = append(ways, way)
			}
			routesByWay[key] = append(routesByWay[key], route)
		}
	}
	return lists.Map(ways, func(way Way) mapRow { return systemMap{r, cases}.rowOf(way, routesByWay[fmt.Sprint(way)]) })
}

func (m systemMap) rowOf(way Way, routes []Route) (row mapRow) {
	for _, route := range routes {
		isTested := !route.IsTransaction && route.WhyUnjudged == "" && route.CellsByProcess[faults.App]+route.Races > 0
		row.Routes = append(row.Routes, m.nodeOf(route.Name, isTested, []Route{route}, func(p mapPart) bool { return !way.has(p) }))
	}
	slices.SortStableFunc(row.Routes, func(a, b mapNode) int { return int(b.Status - a.Status) })
	// A table and a destination run none of the owner's code. They show whether their way has had faults.
	passive := func(name string) mapNode {
		return m.nodeOf(name, hasCells(routes, cmp.Or(way.Sender, faults.App)), nil, nil)
	}
	row.Tables = lists.Map(way.Outbox, passive)
	if way.Destination != "" {
		row.Destinations = []mapNode{passive(way.Destination)}
	}
	if way.Sender != "" {
		isAtSender := func(p mapPart) bool { return p.isRelay || p.consumer == way.Sender }
		row.Senders = []mapNode{m.nodeOf(m.nameOf(way.Sender), hasCells(routes, way.Sender), routes, isAtSender)}
	}
	for _, role := range way.Consumers {
		row.Consumers = append(row.Consumers, m.nodeOf(m.nameOf(role), hasCells(routes, role), routes, func(p mapPart) bool { return p.consumer == role }))
	}
	return row
}

// has is false for a bug that no process of the way can show, so that its route does.
func (w Way) has(p mapPart) bool {
	if p.consumer != "" {
		return p.consumer == w.Sender || slices.Contains(w.Consumers, p.consumer)
	}
	return p.isRelay && w.Sender != ""
}

func hasCells(routes []Route, process faults.Role) bool {
	return slices.ContainsFunc(routes, func(r Route) bool { return r.CellsByProcess[process] > 0 })
}

func (m systemMap) nameOf(role faults.Role) string {
	return cmp.Or(m.result.ProcessNames[role], strings.TrimPrefix(string(role), "consumers."))
}

// nodeOf takes the findings of the routes that lie in the node's part, also those that were not replayed.
func (m systemMap) nodeOf(name string, isTested bool, routes []Route, isHere func(mapPart) bool) mapNode {
	node := mapNode{Name: name}
	if isTested {
		node.Status = clean
	}
	for _, route := range routes {
		for _, f := range m.result.findingsIn(route.Name) {
			status := broken
			if f.severity() != failsRun {
				status = warned
			}
			seen := f.sighting().Sighting
			seen.Fault, seen.Cause = cmp.Or(seen.Fault, f.Sighting.Fault), cmp.Or(seen.Cause, f.Sighting.Cause)
			if isWorse := status > node.Status || status == node.Status && node.Violation == 0; isWorse && isHere(partOf(seen)) {
				node.Status, node.Violation = status, m.numberOf(f)
			}
		}
	}
	return node
}

// numberOf returns 0 for a violation that the page lacks.
func (m systemMap) numberOf(f Finding) int {
	i := slices.IndexFunc(m.cases, func(c htmlPageViolation) bool {
		return c.Property.Name == f.Property.Name && c.Route == f.Route && c.Sighting == f.Sighting
	})
	if i < 0 {
		return 0
	}
	return m.cases[i].FirstOfBug
}
