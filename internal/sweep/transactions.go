package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// addWarningsOfTests judges the code that has run inside the tests by what they have shown. No trial has run that code, so it gets
// only warnings, and a claim about it gets no pass.
func (r *Run) addWarningsOfTests(out *report.Result) {
	warnings := r.routes.WarningsOfTests
	i := slices.IndexFunc(out.Properties, func(p report.Property) bool { return p.Name == properties.EventInTransaction })
	if i >= 0 && out.Properties[i].Claimed {
		for _, v := range warnings {
			out.Why = append(out.Why, report.ViolationTitle(v))
		}
		if slices.ContainsFunc(r.routes.Judged, (*trial.Route).IsTransaction) {
			out.Why = append(out.Why, "the manifest claims "+properties.EventInTransaction+", which only a request can show of its route")
		}
		return
	}
	if len(warnings) == 0 {
		return
	}
	if i < 0 {
		i, out.Properties = len(out.Properties), append(out.Properties, report.Property{Name: properties.EventInTransaction})
	}
	p := &out.Properties[i]
	p.Verdict, p.Warning, p.Violations = properties.Fail, true, append(p.Violations, warnings...)
}
