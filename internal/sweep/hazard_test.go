package sweep

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// Five losses of another bug have used up the relay's share of the triage when a trial shows a hazard.
func TestAHazardIsFollowedUpAfterOtherLosses(t *testing.T) {
	stepwise := storedHistory(t, "polling-one-order", plan.RunStepwise)
	publish := slices.IndexFunc(stepwise, func(e properties.Event) bool { return e.Wire != nil && label.Of(e.Wire.Label) == label.Publish })
	hazard := answer{events: stepwise, judgement: properties.Judgement{Results: []properties.Result{{Property: properties.PositionNeverPassesDelivery,
		Verdict: properties.Fail, Warning: true, Violations: []properties.Violation{{EventID: stepwise[publish].Wire.Carried()[0].EventID}}}}}}
	for _, loses := range []bool{true, false} {
		r, _ := newFakeRun(t, func(c call) answer {
			switch labels := labelsOf(c.scenario); {
			case labels == "hazard":
				return hazard
			case strings.Contains(labels, "publish") && !loses:
				return answer{}
			}
			return loss("o1")
		})
		visit(t, r, killCells(t, "a", "b", "c", "d", "e", "hazard"))
		p := r.Result().Properties
		isAimed := func(v report.Violation) bool { return strings.Contains(v.Fault, "later by") && v.Scenario != "" }
		if slices.ContainsFunc(p[0].Violations, isAimed) != loses || !p[1].Warning {
			t.Errorf("if the kill loses the event (%t), the result is %+v", loses, p)
		}
	}
}
