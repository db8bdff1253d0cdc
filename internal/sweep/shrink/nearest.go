package shrink

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// moveFixedTimeFaultsToPoints proposes scenarios in which a fault fires at a nearby exchange instead of at a fixed
// time.
func moveFixedTimeFaultsToPoints(s scenario.Scenario, v *history.View) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		for _, near := range faultCopiesAtNearestPoints(v, f) {
			list = append(list, replaceFault(s, i, near))
		}
	}
	return list
}

// FiresAtFixedTime reports whether the clock decides which exchange a fault hits.
func FiresAtFixedTime(f faults.Fault) bool { return f.At == nil }

// faultCopiesAtNearestPoints takes a fault that fired at a fixed time, and returns copies that fire at nearby points instead.
// It uses only the connections that the fault hit. The list starts with the nearest points, and repeats this
// pattern: two points before the fault, then one point after it.
func faultCopiesAtNearestPoints(v *history.View, f faults.Fault) (list []faults.Fault) {
	const maxBefore, maxAfter = 4, 2
	fired := indexWhereFired(v, f)
	if !FiresAtFixedTime(f) || fired < 0 {
		return nil
	}
	before, after := pointsReachedOnLink(v.Events[:fired], f.On), pointsReachedOnLink(v.Events[fired:], f.On)
	slices.Reverse(before)
	before, after = before[:min(maxBefore, len(before))], after[:min(maxAfter, len(after))]
	var points []faults.Point
	for i, p := range before {
		points = appendUnique(points, p)
		if i%2 == 1 && i/2 < len(after) {
			points = appendUnique(points, after[i/2])
		}
	}
	for _, p := range appendUnique(points, after...) {
		list = append(list, faults.Fault{At: &p, Do: f.Do, Then: f.Then, For: f.For, Lasts: f.Lasts})
	}
	return list
}

// indexWhereFired returns the index of the history at which the fault fired, or -1.
func indexWhereFired(v *history.View, f faults.Fault) int {
	text := f.String()
	return slices.IndexFunc(v.Events, func(e history.Event) bool {
		return e.Fault != nil && e.Fault.What == history.FaultFired && e.Fault.Text == text
	})
}

// pointsReachedOnLink lists the points that a link or an instance went through, in order. For a request that got no
// answer, the point Unanswered comes at the end of the list, because the server may have processed the request.
func pointsReachedOnLink(h []history.Event, on faults.Link) (points []faults.Point) {
	unanswered := map[history.ExchangeKey]faults.Point{}
	var requests []history.ExchangeKey
	for _, e := range h {
		w := e.Wire
		if w == nil || w.Exchange == 0 || w.Label == "" || w.N == 0 {
			continue
		}
		link, err := faults.ParseLink(w.Link)
		if err != nil || !on.Instance.Matches(link.Instance) || on.Server != "" && on.Server != link.Server {
			continue
		}
		key := history.ExchangeKeyOf(w)
		at := func(m faults.Moment) faults.Point { return faults.Point{Link: link, Label: w.Label, N: w.N, Moment: m} }
		switch w.What {
		case history.WireRequest:
			points = append(points, at(faults.Before))
			unanswered[key], requests = at(faults.Unanswered), append(requests, key)
		case history.WireAnswered:
			points = append(points, at(faults.Unanswered))
			delete(unanswered, key)
		case history.WireReply:
			if _, ok := unanswered[key]; ok {
				points = append(points, at(faults.Unanswered))
			}
			points = append(points, at(faults.After))
			delete(unanswered, key)
		case history.WireOneWay, history.WirePush:
			points = append(points, at(faults.Before), at(faults.After))
		}
	}
	for _, key := range requests {
		if p, ok := unanswered[key]; ok {
			points = append(points, p)
		}
	}
	return points
}

// appendUnique appends the points that the list does not have yet.
func appendUnique(list []faults.Point, points ...faults.Point) []faults.Point {
	for _, p := range points {
		if !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}
