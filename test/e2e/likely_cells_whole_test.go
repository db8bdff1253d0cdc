//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// With StopAtFirst, the harness records only one run if a likely cell already fails. Otherwise it records all runs
// and visits all their cells.
func TestALikelyCellFailsBeforeTheOtherRunsAreRecorded(t *testing.T) {
	t.Parallel()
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
			result, err := s.Run(t.Context(), findBuiltin(t, c.target).Target, harness.Options{
				Out: t.TempDir(), Orders: 1, Points: c.points, Depth: harness.DepthSingle, StopAtFirst: true,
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
			if c.others && result.Points.Exercised+result.Points.NotApplicable != result.Points.Total {
				t.Errorf("the sweep has left cells out: %+v", result.Points)
			}
		})
	}
}
