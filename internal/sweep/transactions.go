package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// addSplitsOfTests judges the code that has written the transactions by what its tests have shown. No trial has run that code, so a
// split is only a warning, and a claim about that code gets no pass.
func (r *Run) addSplitsOfTests(out *report.Result) {
	i := slices.IndexFunc(out.Properties, func(p report.Property) bool { return p.Name == properties.EventInTransaction })
	if i >= 0 && out.Properties[i].Claimed {
		for _, split := range r.routes.Splits {
			out.Why = append(out.Why, split.Route+": "+split.String())
		}
		if slices.ContainsFunc(r.routes.Judged, isTransaction) {
			out.Why = append(out.Why, "the manifest claims "+properties.EventInTransaction+", which only a request can show of its route")
		}
		return
	}
	if len(r.routes.Splits) == 0 {
		return
	}
	if i < 0 {
		i, out.Properties = len(out.Properties), append(out.Properties, report.Property{Name: properties.EventInTransaction})
	}
	p := &out.Properties[i]
	p.Verdict, p.Warning = properties.Fail, true
	for _, split := range r.routes.Splits {
		p.Violations = append(p.Violations, report.Violation{Summary: split.String(), Route: split.Route, Point: "no fault", Story: story.OfSplitInTests()})
	}
}

func isTransaction(r *trial.Route) bool { return r.Request.Transaction != nil }
