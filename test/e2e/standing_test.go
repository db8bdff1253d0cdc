package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// executeAfterAnotherCell executes the scenario as a cell, on a job whose system is standing.
func executeAfterAnotherCell(t *testing.T, r *run, text string) triage.Trial {
	t.Helper()
	var v triage.Trial
	for _, s := range []string{withFaults(oneOrder, faultAt(`app.0/postgres "commit" #1 after`, "kill")), text} {
		var err error
		if v, err = r.Worker(0).ExecuteCell(t.Context(), plan.Cell{Scenario: parseScenario(t, s)}); err != nil {
			t.Fatal(err)
		}
	}
	return v
}

func TestOnlyAStartupThatStoresSomethingNeedsABoot(t *testing.T) {
	t.Parallel()
	killAtConnect := withFaults(oneOrder, faultAt(`relay.0/postgres "connect" #1 unanswered`, "kill"))
	batch := "pace: batch\n" + withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "cut"))
	for name, c := range map[string]struct {
		countsStarts, wantsBoot bool
		scenario                string
	}{
		"a relay that only reads":            {scenario: killAtConnect},
		"a relay that counts its starts":     {scenario: killAtConnect, countsStarts: true, wantsBoot: true},
		"a batch":                            {scenario: batch},
		"a batch of a relay that counts":     {scenario: batch, countsStarts: true, wantsBoot: true},
		"a consumer that creates its cursor": {scenario: withFaults(oneOrder, faultAt(`consumer.0/broker "connect" #1 unanswered`, "kill")), wantsBoot: true},
	} {
		t.Run(name, func(t *testing.T) {
			target := reference(t)
			if c.countsStarts {
				target = variation(t, "relay-loses-after-many-starts")
				addSchema(startsSchema)(&target)
			}
			v := executeAfterAnotherCell(t, prepareRun(t, borrowSession(t), target), c.scenario)
			if wantViolated(t, v, nil); v.IsFromStandingSystem == c.wantsBoot {
				t.Errorf("the trial ran in the standing system: %t", v.IsFromStandingSystem)
			}
		})
	}
}
