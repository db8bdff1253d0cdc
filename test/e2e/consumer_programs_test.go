package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// Only a kill of the kitchen shows the kitchen's bug, and only the kitchen is blamed for it.
func TestEachConsumerProgramIsFaultedAndJudgedByItself(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "two-consumers-of-which-one-repeats"))
	r.Options.Orders, r.Options.Faults, r.Options.PointFilter = 1, []faults.Kind{faults.Kill}, `insert effects" #1 unanswered`
	if err := r.Recorder.RecordFirstRuns(t.Context(), 2); err != nil || !r.Recorder.AllPassed {
		t.Fatalf("the fault-free runs do not pass: %v", err)
	}
	cells, err := r.Plan(t.Context())
	killOf := func(program string) scenario.Scenario {
		i := slices.IndexFunc(cells, func(c plan.Cell) bool { return strings.Contains(fmt.Sprint(c), "kill at consumers."+program+".") })
		if i < 0 {
			t.Fatalf("no cell of %v kills %s: %v", cells, program, err)
		}
		return cells[i].Scenario
	}
	v, err := r.try(t.Context(), 0, killOf("billing"))
	wantViolated(t, v, err)

	v, err = r.try(t.Context(), 0, killOf("kitchen"))
	wantViolated(t, v, err, properties.AppliedOnce)
	violation, _ := triage.ViolationOf(v.Judgement, properties.AppliedOnce, "")
	if s := story.ExplainViolation(v.History, properties.AppliedOnce, violation); violation.Consumer != "kitchen" || s.Cause == nil || s.Cause.Name != "repeat-applied" {
		t.Errorf("%s is blamed, with the cause %+v: %s", violation.Consumer, s.Cause, s.Sentences)
	}
}
