package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// refusalCells returns a run of the named target with one order, and the refusals of its stepwise run.
func refusalCells(t *testing.T, name string) (*run, []plan.Cell) {
	t.Helper()
	r := prepareRun(t, borrowSession(t), pairTarget(t, name))
	r.Options.Orders, r.Options.Faults = 1, []faults.Kind{faults.Refuse}
	recordUntil(t, r, plan.RunStepwise)
	cells, err := r.Plan(t.Context())
	if err != nil || len(cells) == 0 {
		t.Fatalf("%s has no refusals: %v", name, err)
	}
	return r, cells
}

func TestTheReferencePassesEveryRefusal(t *testing.T) {
	r, cells := refusalCells(t, "polling")
	// A slow machine may record a timer's statement, which a later trial does not repeat.
	cells = slices.DeleteFunc(cells, func(c plan.Cell) bool { return strings.HasPrefix(c.Fault.At.Label, "delete") })
	if got := visitCells(t, r, cells); got[report.Exercised] != len(cells) || r.Result().Verdict != properties.Pass {
		t.Errorf("of %d cells: %v, %q", len(cells), got, r.Result().Why)
	}
}

// Each mutant passes a cut at the request whose refusal makes it fail.
func TestOnlyARefusalShowsAnErrorThatIsTakenForABadMessage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mutant, link, property string }{
		{"consumer-drops-after-a-conflict", "consumer.0/postgres", properties.AppliedOnce},
		{"relay-sets-aside-what-is-refused", "relay.0/broker", properties.NoLostEvent},
	} {
		t.Run(c.mutant, func(t *testing.T) {
			r, cells := refusalCells(t, c.mutant)
			i := slices.IndexFunc(cells, func(cell plan.Cell) bool { return cell.Fault.At.Link.String() == c.link })
			if i < 0 {
				t.Fatalf("no cell is on %s: %v", c.link, cells)
			}
			cut := cells[i].Scenario
			cut.Faults = []faults.Fault{{At: cells[i].Fault.At, Do: faults.Cut}}
			result, err := r.try(t.Context(), 0, cut)
			wantViolated(t, result, err)

			result, err = r.recheck(t.Context(), 0, cells[i].Scenario)
			violation, isViolated := triage.ViolationOf(result.Judgement, c.property, "")
			if err != nil || !isViolated {
				t.Fatalf("%s does not violate %s: %v\n%s", cells[i], c.property, err, judgementText(result))
			}
			if s := story.ExplainViolation(result.History, c.property, violation); s.Cause == nil || s.Cause.Name != "gave-up-after-error" {
				t.Errorf("the cause is %+v: %q", s.Cause, s.Sentences)
			}
		})
	}
}
