package simulator

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func TestSimulatedLossIsSeenWithShortWaitsAndProvenWithFullOnes(t *testing.T) {
	r := planQuickRun(t, MarksBeforePublish, t.TempDir())
	var trials []trial.Outcome
	r.Pool.Jobs[0].(*Job).OnTrial = func(out trial.Outcome, _ error) { trials = append(trials, out) }
	if result := r.test(t, r.cells[0]); result.Verdict != properties.Fail || len(trials) != 2 {
		t.Fatalf("%s after %d trials", result.Verdict, len(trials))
	}
	for i, out := range trials {
		if isFirst := i == 0; out.IsFromStandingSystem != isFirst || history.WasShortened(out.History) != isFirst {
			t.Errorf("trial %d: standing %t, shortened %t", i, out.IsFromStandingSystem, history.WasShortened(out.History))
		}
	}
}

func TestSimulatedSuspectIsToldBeforeItsProof(t *testing.T) {
	var told []string
	r := planQuickRun(t, MarksBeforePublish, t.TempDir(), func(p sweep.Progress) {
		if word, _, _ := strings.Cut(p.Found, " "); word != "" {
			told = lists.AppendNew(told, word)
		}
	})
	if r.test(t, r.cells[0]); !slices.Equal(told, []string{"suspect", "violation"}) {
		t.Errorf("the user is told %q", told)
	}
}

func TestSimulatedEarlyMarkSparesTheCellsAfterIt(t *testing.T) {
	for bug, wantsTrials := range map[Bug]bool{MarksBeforePublish: false, LeaseNeverEnds: true} {
		r := planQuickRun(t, bug, t.TempDir())
		later := lists.Keep(r.cells[1:], func(c plan.Cell) bool { return c.FollowsClaim })
		r.test(t, r.cells[0])
		before := r.trialCount
		if r.test(t, later...); len(later) == 0 || r.trialCount > before != wantsTrials {
			t.Errorf("%s: %d cells follow the claim, and took %d trials", bug, len(later), r.trialCount-before)
		}
	}
}
