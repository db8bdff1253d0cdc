package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAnEntryExcusesOnlyItsRoute(t *testing.T) {
	failureIn := func(routes ...string) report.Result {
		p := report.Property{Name: properties.NoLostEvent, Claimed: true}
		for _, route := range routes {
			p.Seen = report.AddSighting(p.Seen, report.Sighting{Fault: "no fault", Cause: "no-outbox-row", Route: route})
		}
		return report.Result{Properties: []report.Property{p}}
	}
	var l List
	l.Accept(failureIn("", "POST /a"), "later")
	for route, want := range map[string]string{"": "later", "POST /a": "later", "POST /b": ""} {
		r := failureIn(route)
		l.Mark(&r)
		if got := r.Properties[0].Seen[0].Known; got != want {
			t.Errorf("the reason for %q is %q, want %q", route, got, want)
		}
	}
}
