//go:build whole

package harness

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
)

// With StopAtFirst, the harness records only one run if a likely cell already fails. Otherwise it records all runs
// and visits all their cells.
func TestALikelyCellFailsBeforeTheOtherRunsAreRecorded(t *testing.T) {
	for _, c := range []struct {
		target, points string
		verdict        properties.Verdict
		others         bool
	}{
		{"save-then-send", "", properties.Fail, false},
		{"polling", `relay.0/broker "publish" #1 unanswered`, properties.Pass, true},
	} {
		t.Run(c.target, func(t *testing.T) {
			s := borrowSession(t)
			phases := map[string]bool{}
			result, err := s.Run(t.Context(), findBuiltin(t, c.target).Target, Options{
				Out: t.TempDir(), Orders: 1, Points: c.points, Depth: DepthSingle, StopAtFirst: true,
				Progress: func(p Progress) { phases[p.Phase] = true },
			})
			if err != nil {
				t.Fatal(err)
			}
			var runs []string
			for _, row := range result.Matrix {
				runs = append(runs, row.Run)
			}
			runs = slices.Compact(runs)
			if result.Verdict != c.verdict || !slices.Contains(runs, plan.RunStepwise) || (len(runs) > 1) != c.others {
				t.Errorf("%s with the cells of %q, want %s, and cells of later runs: %t", result.Verdict, runs, c.verdict, c.others)
			}
			if phases["sweep"] != c.others || c.others && !phases["first look"] {
				t.Errorf("the progress showed %v; want a sweep after a first look: %t", phases, c.others)
			}
			if c.others && result.Points.Exercised+result.Points.NotApplicable != result.Points.Total {
				t.Errorf("the first look has left cells out: %+v", result.Points)
			}
		})
	}
}

func TestTheFirstLookCountsIfTheBudgetEndsAfterIt(t *testing.T) {
	r := killsOfPublish(t, reference(t))
	r.Options.StopAtFirst = true
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
		if s.Pace == scenario.Batch {
			r.Budget = sweep.NewBudget(time.Nanosecond, time.Now().Add(-time.Second))
		}
		return false
	})
	result, err := r.Execute(t.Context())
	if err != nil || result.Points.Exercised != len(r.CellsPassedInQuickCheck) || len(r.CellsPassedInQuickCheck) == 0 || len(result.Why) > 0 {
		t.Errorf("%+v after a first look at %v: %v, %v", result.Points, r.CellsPassedInQuickCheck, result.Why, err)
	}
}
