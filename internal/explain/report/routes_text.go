package report

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// shownRoute is a route as the text and the page show it.
type shownRoute struct {
	Route
	Count, Verdict string
	isJudged       bool
}

// NameWithLine returns a text such as "transaction order.placed (orders.py:12)".
func (s shownRoute) NameWithLine() string {
	if s.Line == nil {
		return s.Name
	}
	return fmt.Sprintf("%s (%s:%d)", s.Name, filepath.Base(s.Line.File), s.Line.Number)
}

func withRoute(route, text string) string {
	if route == "" {
		return text
	}
	return route + ": " + text
}

func (r Result) showRoutes() (list []shownRoute) {
	violationByRelay := r.violationsOfRelays()
	for _, route := range r.Routes {
		violation := describeWorst(r.findingsIn(route.Name))
		isJudged := route.WhyUnjudged == "" && (route.Cells+route.Races > 0 || violation != "")
		if violation == "" && violationByRelay[route.Relay] != "" {
			violation = "its relay, " + violationByRelay[route.Relay]
		}
		verdict := "no bug seen" // some of its trials may be missing, or have no verdict
		switch {
		case route.WhyUnjudged != "":
			verdict = "not judged"
		case !isJudged:
			verdict = "not reached"
		case r.Verdict == properties.Pass:
			verdict = "pass"
		}
		count := lists.Count(route.Cells, "fault")
		if route.Races > 0 {
			count += ", " + lists.Count(route.Races, "race")
		}
		if len(route.Owes) == 0 {
			route.Owes = route.Once
		}
		list = append(list, shownRoute{route, count, cmp.Or(violation, verdict), isJudged})
	}
	return list
}

// findingsIn includes the violations that were not replayed, so that their route does not look clean.
func (r Result) findingsIn(route string) (list []Finding) {
	for _, p := range r.Properties {
		for _, v := range p.Violations {
			list = append(list, Finding{v, p})
		}
		for _, s := range p.Seen {
			list = append(list, Finding{Violation{Route: s.Route, Outcome: s.Outcome, Sighting: s.Sighting}, p})
		}
	}
	return slices.DeleteFunc(list, func(f Finding) bool { return f.Route != route || f.severity() == onlyInforms })
}

// violationsOfRelays says what the faults of each relay have shown, with whichever route they were tried.
func (r Result) violationsOfRelays() map[int]string {
	foundByRelay, texts := map[int][]Finding{}, map[int]string{}
	for _, route := range r.Routes {
		if route.Relay != 0 {
			foundByRelay[route.Relay] = append(foundByRelay[route.Relay], r.findingsIn(route.Name)...)
		}
	}
	for relay, found := range foundByRelay {
		texts[relay] = describeWorst(slices.DeleteFunc(found, func(f Finding) bool { return !IsInRelay(f.sighting().Sighting) }))
	}
	return texts
}

// describeWorst returns a text such as "lost: payments.py:41", or "".
func describeWorst(found []Finding) string {
	if len(found) == 0 {
		return ""
	}
	f := slices.MinFunc(found, compareAsExample)
	text := cmp.Or(string(f.Outcome), "bug")
	switch {
	case f.severity() == knownFailure:
		text = "known bug"
	case f.severity() == onlyWarns:
		text = "warning"
	case f.Property.Name == properties.NoGhostEvent:
		text = "ghost"
	}
	for _, p := range f.Places {
		if len(p.Lines) > 0 {
			return fmt.Sprintf("%s: %s:%d", text, filepath.Base(p.Lines[0].File), p.Lines[0].Number)
		}
	}
	return text
}

// describeRouteCount continues the count of the bugs.
func (r Result) describeRouteCount() string {
	if len(r.Routes) == 0 {
		return ""
	}
	judged := slices.DeleteFunc(r.showRoutes(), func(s shownRoute) bool { return !s.isJudged })
	count := fmt.Sprintf("%d of %s", len(judged), lists.Count(len(r.Routes), "route"))
	return ", with " + count + " judged" // "1 bug in 11 of 12 routes" would accuse them all
}

// routeLines never shortens a name, because routes often differ only at their ends.
func (r Result) routeLines() []string {
	shown := r.showRoutes()
	table := fittedTableLines(func(widest int) (rows [][]string) {
		for _, s := range shown {
			rows = append(rows, []string{s.NameWithLine(), "-> " + truncate(cmp.Or(listWithin(s.Owes, widest), "?"), widest), s.Count, s.Verdict})
		}
		return rows
	})
	if lines := append(table, wrapEach("  ", r.routeRemarks()...)...); len(lines) > 0 {
		return append([]string{"Routes:"}, lines...)
	}
	return nil
}

// routeRemarks says what the table of routes does not cover.
func (r Result) routeRemarks() (texts []string) {
	for _, route := range r.Routes {
		if route.WhyUnjudged != "" {
			texts = append(texts, fmt.Sprintf("not judged: %s (%s)", route.Name, route.WhyUnjudged))
		}
	}
	if slices.ContainsFunc(r.Routes, func(route Route) bool { return route.IsTransaction }) {
		texts = append(texts, "no faults: the code that writes each transaction, because it has run inside your tests. A command that sends requests to the service adds them")
	}
	if len(r.SilentRoutes) > 0 {
		texts = append(texts, "no output seen: "+strings.Join(r.SilentRoutes, ", "))
	}
	if texts = append(texts, r.describeLeftOut()...); r.HasNoOrder {
		subject := "no route can"
		if r.OnlyRoute != "" {
			subject = "the route could not"
		}
		runs := "batches and overlapping requests"
		if r.HasBatchOfRoutes {
			runs = "overlapping requests"
		}
		texts = append(texts, "left out: "+runs+", because "+subject+" be repeated with fresh values")
	}
	return texts
}

// describeLeftOut says each thing once, with all the routes that it is left out of.
func (r Result) describeLeftOut() (texts []string) {
	namesByText := map[string][]string{}
	for _, route := range r.Routes {
		for _, text := range route.LeftOut {
			namesByText[text] = append(namesByText[text], route.Name)
		}
	}
	for _, text := range slices.Sorted(maps.Keys(namesByText)) {
		names := namesByText[text]
		if len(names) > 1 && len(names) == len(r.Routes) {
			names = []string{"each route"}
		}
		texts = append(texts, "left out of "+strings.Join(names, ", ")+": "+text)
	}
	return texts
}
