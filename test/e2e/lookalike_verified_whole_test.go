//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestViolationLookalikesAreReachedAndPass(t *testing.T) { //nolint:gocognit // the test is older than the limit
	t.Parallel()
	for _, c := range verifiedLookalikes {
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			r := prepareRun(t, s, c.target(t))
			sc := parseScenario(t, c.scenario)
			// Like every trial, this one needs a baseline from the same workload without faults.
			faultFree, err := r.try(t.Context(), 0, sc.Calm())
			if err != nil {
				t.Fatal(err)
			}
			if r.Baselines.AddFaultFreeTrial(faultFree); faultFree.Judgement.Verdict != properties.Pass {
				t.Fatalf("without faults the verdict is %s, want pass:\n%s", faultFree.Judgement.Verdict, judgementText(faultFree))
			}
			for range replayCount(t, 1) {
				v, err := r.try(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				if v.Judgement.Verdict != properties.Pass {
					t.Errorf("the verdict is %s, want pass:\n%s", v.Judgement.Verdict, judgementText(v))
				}
				if !v.AllFaultsFired() {
					t.Errorf("%d of %d faults fired: %s", v.FiredFaultCount(), len(v.Scenario.Faults), v.WhyNotFired())
				}
				if lacks := c.shows(v); lacks != "" {
					t.Error(lacks)
				}
			}
		})
	}
}
