package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// Route is one kind of request of the manifest's key requests, and what the run did with it.
type Route struct {
	Name string `json:"name"`
	// Decides and Owes are written as in a manifest.
	Decides []string `json:"decides,omitempty"`
	Owes    []string `json:"owes,omitempty"`
	// Cells counts the exercised cells. Those of a relay count for one of its routes.
	Cells int `json:"cells"`
	// WhyUnjudged is set if the route has no verdict.
	WhyUnjudged string `json:"why_unjudged,omitempty"`
	// LeftOut names what follows from the request, and is not judged.
	LeftOut []string `json:"left_out,omitempty"`
}

func mergeRoutes(parts []Result) (merged []Route) {
	for _, p := range parts {
		for _, route := range p.Routes {
			if i := slices.IndexFunc(merged, func(m Route) bool { return m.Name == route.Name }); i >= 0 {
				merged[i] = merged[i].plus(route)
			} else {
				merged = append(merged, route)
			}
		}
	}
	return merged
}

// plus adds another shard's part. A route that one shard could not judge lacks that shard's faults, so it stays unjudged.
func (r Route) plus(other Route) Route {
	r.Cells, r.WhyUnjudged = r.Cells+other.Cells, cmp.Or(r.WhyUnjudged, other.WhyUnjudged)
	if len(r.Owes) == 0 {
		r.Decides, r.Owes = other.Decides, other.Owes
	}
	r.LeftOut = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.LeftOut, other.LeftOut))))
	return r
}

// isInOtherRouteThan reports whether each violation needs a fix in its own route. Only a relay serves many routes.
func (s Sighting) isInOtherRouteThan(other Sighting) bool {
	isInRelay := s.isInRelay() && other.isInRelay()
	return s.Route != other.Route && !isInRelay
}

func (s Sighting) isInRelay() bool {
	return isCauseInRelay(s.Cause) && slices.Equal(slices.Compact(faultedPrograms(s.Fault, false)), []string{string(faults.Relay)})
}

// isInOtherRouteThan also knows a relay inside the app's process, by its lines.
func (f Finding) isInOtherRouteThan(other Finding) bool {
	sharesLines := f.hasSourceLines() && other.hasSourceLines() && !f.hasOtherLinesThan(other)
	isSameRelay := sharesLines && isCauseInRelay(f.causeName()) && isCauseInRelay(other.causeName())
	return !isSameRelay && f.sighting().isInOtherRouteThan(other.sighting().Sighting)
}

func isCauseInRelay(cause string) bool {
	return slices.Contains([]string{"marked-before-publish", "marked-without-ack", "marked-before-handover", "deleted-unpublished", "position-before-publish",
		"gave-up-after-error", "retries-run-out", "claim-never-ends", "row-not-taken-up", "publishing-stopped", "channel-not-reopened",
		"stopped-for-good", "stopped-after-error", "stopped-after-restart", "idle-after-error"}, cause)
}

// mayBeOfRoute is false if the row's run is named after another route.
func (r Row) mayBeOfRoute(route string) bool {
	name, isRouteRun := strings.CutPrefix(r.Run, "route ")
	return !isRouteRun || name == route
}
