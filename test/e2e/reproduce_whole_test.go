//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// Every mutant of the polling outbox violates its expected property, and the violation names an order and a point.
// The saved scenario fails in every replay, and the saved history fails without any server. (brokers_test.go has
// the mutants for a single broker.)
func TestViolationsOfMutantsAreReproducible(t *testing.T) { //nolint:gocognit // the test is older than the limit
	t.Parallel()
	// This mutant's two consumers share a process. A kill hits one consumer just after its transaction, and timing
	// decides whether the other is at the same place.
	points := map[string]string{"effect-outside-dedupe-transaction": `consumer.0/postgres "commit" #1 unanswered`}
	for _, b := range builtin.All() {
		if b.ExpectedViolation == "" || b.Incident != "" || b.ReferenceName != "polling" || b.Brokers != nil || b.Databases() != nil {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			s := borrowSession(t)
			result, err := s.Run(t.Context(), b.Target, harness.Options{Out: t.TempDir(), StopAtFirst: true, Orders: 2, Replays: 2, Points: points[b.Name]})
			if err != nil {
				t.Fatal(err)
			}
			v := reproducedViolation(t, result, b.ExpectedViolation)
			if v.Order == "" || v.Point == "" || len(v.Evidence) == 0 {
				t.Errorf("the violation lacks an order, a point or evidence: %+v", v)
			}
			wantHistoryFails(t, v, b.ExpectedViolation)
			wantCause(t, v, b.Name)

			sc, err := scenario.Load(v.Scenario)
			if err != nil {
				t.Fatal(err)
			}
			if sc.Target != b.Name {
				t.Errorf("the scenario is for %q, want %q", sc.Target, b.Name)
			}
			r := prepareRun(t, s, b.Target)
			faultFree, err := r.try(t.Context(), 0, sc.Calm())
			if err != nil {
				t.Fatal(err)
			}
			r.Baselines.AddFaultFreeTrial(faultFree)
			for i := range replayCount(t, 2) {
				again, err := r.try(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				if !slices.Contains(triage.ViolatedProperties(again.Judgement), b.ExpectedViolation) {
					t.Errorf("replay %d of %s: %s, which violates %v, want %s:\n%s", i+1, v.Fault,
						again.Judgement.Verdict, triage.ViolatedProperties(again.Judgement), b.ExpectedViolation, judgementText(again))
				}
			}
		})
	}
}
