//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// If the budget ends before the first cell, the result says so. No cell is started or passed, and random
// exploration still gets its recordings and its own time.
func TestASpentBudgetIsUnknown(t *testing.T) {
	s := borrowSession(t)
	r, err := s.Run(t.Context(), reference(t), harness.Options{
		Out: t.TempDir(), Orders: 1, Points: "relay.0/broker", Budget: time.Nanosecond, ExploreTrials: 1, Seed: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != properties.UnknownResult || r.Points.Exercised != 0 || r.Points.Total == 0 {
		t.Errorf("%s: %+v", r.Verdict, r.Points)
	}
	planned := r.Points.Total - r.Points.NotApplicable
	if want := []report.LeftOut{{Reason: report.ReasonBudget, Cells: planned}}; !slices.Equal(r.NotTried, want) {
		t.Errorf("not tried: %v, want %v", r.NotTried, want)
	}
	if why := strings.Join(report.UnknownReasons(r), "\n"); !strings.Contains(why, "spent before the first cell") || !strings.Contains(why, report.ReasonBudget) {
		t.Errorf("the reasons do not mention the budget: %s", why)
	}
	if r.Explored == nil || r.Explored.Trials != 1 {
		t.Errorf("explored %+v", r.Explored)
	}
}
