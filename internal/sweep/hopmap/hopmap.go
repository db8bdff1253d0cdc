// Package hopmap gives the hops of a recording the names that a report shows, and says at which of them a fault or a bug lies.
package hopmap

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// Map has the steps of an event in their order.
type Map []step

// step is a step with the hop that it belongs to.
type step struct {
	plan.PathStep
	hop   report.Hop
	route string
}

// New reads a stepwise run. The map of a zero recording is empty.
func New(rec plan.Recording, m manifest.Manifest) (path Map) {
	if len(rec.History) == 0 {
		return nil
	}
	var steps []eventpath.Step
	for _, s := range plan.Path(rec) {
		path, steps = append(path, step{PathStep: s, route: rec.Run.Scenario.Route}), append(steps, s.Step)
	}
	names := namer{manifest: m, route: rec.Run.Scenario.Route, trial: history.NewView(rec.History).Trial, callsApp: history.CallersOfApp(rec.History)}
	for _, h := range eventpath.Hops(steps) {
		described := names.describe(h)
		for i, s := range steps {
			if h.Has(s) {
				path[i].hop = described
			}
		}
	}
	return path
}

// Describe counts the cells at each hop and at each step. A relay that an event passes twice is listed once.
func (path Map) Describe(cells []plan.Cell) (hops []report.Hop, steps []report.PathStep) {
	faultsByHop := map[string]map[faults.Kind]int{}
	for _, s := range path {
		if h := s.hop; faultsByHop[h.Name] == nil {
			h.Faults = map[faults.Kind]int{}
			hops, faultsByHop[h.Name] = append(hops, h), h.Faults
		}
		steps = append(steps, s.describe(cells))
	}
	for _, c := range cells {
		if name := path.hopOfCell(c); name != "" {
			faultsByHop[name][c.Fault.Do]++
		}
	}
	return hops, steps
}

func (s step) describe(cells []plan.Cell) report.PathStep {
	last := s.Last()
	out := report.PathStep{Step: s.Kind, Role: last.Program(), What: cmp.Or(s.Changes, string(last.Label)), Faults: map[faults.Kind]int{}, Hop: s.hop.Name}
	if name := last.Link.Server.DestinationName(); name != "" {
		out.What += " to " + name
	}
	for _, c := range cells {
		if s.isHitBy(c) {
			out.Faults[c.Fault.Do]++
		}
	}
	return out
}

func (s step) isHitBy(c plan.Cell) bool { return c.RunName == plan.RunStepwise && s.IsHitBy(c.Fault) }

// hopOfCell goes by the point at which the fault fires. It returns "" if several hops of one process share such points, as they do
// a connect.
func (path Map) hopOfCell(c plan.Cell) string {
	at := c.Fault.At
	if at == nil || c.IsOffPath {
		return ""
	}
	isAlike := func(x *history.Exchange) bool { return x.Label == history.SeriesOf(*at).Label && x.Of == at.Of }
	return path.narrowDown(
		func(s step) bool {
			return s.Last().Link.Role == at.Link.Role && s.route == cmp.Or(c.Scenario.Route, s.route)
		},
		func(s step) bool { return s.Last().Link.Server == at.Link.Server },
		func(s step) bool { return s.isHitBy(c) || s.Exchanges.Any(isAlike) },
		func(s step) bool { return s.isHitBy(c) },
	)
}

// NameOf returns the name of the hop that stands for one of another trial, or "".
func (path Map) NameOf(h eventpath.Hop) string {
	return path.narrowDown(
		func(s step) bool { return s.hop.Kind == h.Kind && s.Last().Program() == h.Steps()[0].Last().Program() },
		func(s step) bool {
			return slices.ContainsFunc(h.Outputs, func(o eventpath.Step) bool { return o.Kind == s.Kind && o.Changes == s.Changes })
		},
	)
}

// narrowDown applies the filters until the steps of one hop are left, and returns its name. Otherwise it returns "".
func (path Map) narrowDown(filters ...func(step) bool) string {
	left := slices.Clone(path)
	for _, fits := range filters {
		left = slices.DeleteFunc(left, func(s step) bool { return !fits(s) })
		if len(left) > 0 && !slices.ContainsFunc(left, func(s step) bool { return s.hop.Name != left[0].hop.Name }) {
			return left[0].hop.Name
		}
	}
	return ""
}
