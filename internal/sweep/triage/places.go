package triage

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/properties"
)

// maxEventsForPlaces limits the histories that stay in memory until the end of a run.
const maxEventsForPlaces = 50_000

// Bug returns what the search for a violation's places needs. It is empty for a very long trial.
func (t Trial) Bug(property string, v properties.Violation) places.Bug {
	if len(t.History) > maxEventsForPlaces {
		return places.Bug{}
	}
	return places.Bug{Violation: v, Property: property, Scenario: t.Scenario, History: t.History}
}

// AddPlaces gives places and a hop to the findings that fail the run. Call it when the run's trials have ended.
func (f *Findings) AddPlaces(find func(places.Bug) (found []report.Place, hop string)) {
	var failures []*finding
	f.withLock(func() {
		failures = slices.DeleteFunc(slices.Clone(f.allFindings), func(x *finding) bool { return !f.isPropertyClaimed[x.property] })
		slices.SortStableFunc(failures, (*finding).compare)
	})
	for _, x := range failures {
		found, hop := find(x.bug)
		f.withLock(func() { x.reportEntry.Places, x.reportEntry.Hop = found, hop })
	}
}
