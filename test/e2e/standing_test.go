package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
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
				target = variation(t, "relay-counts-its-starts")
				addSchema(startsSchema)(&target)
			}
			v := executeAfterAnotherCell(t, prepareRun(t, borrowSession(t), target), c.scenario)
			if wantViolated(t, v, nil); v.IsFromStandingSystem == c.wantsBoot {
				t.Errorf("the trial ran in the standing system: %t", v.IsFromStandingSystem)
			}
		})
	}
}

// visitCells tests the cells, and counts them by their status.
func visitCells(t *testing.T, r *run, cells []plan.Cell) map[report.Status]int {
	t.Helper()
	if err := r.RunCells(t.Context(), "sweep", cells); err != nil {
		t.Fatal(err)
	}
	countByStatus := map[report.Status]int{}
	for _, row := range r.Result().Matrix {
		for _, c := range row.Cells {
			countByStatus[c.Status]++
		}
	}
	return countByStatus
}

func TestASystemServesOnlyAsManyTrialsAsAllowed(t *testing.T) {
	r := prepareRun(t, borrowSession(t), reference(t))
	for limit, want := range map[int][]bool{0: {false, true, true}, 2: {false, true, false}} {
		var got []bool
		if r.Options.TrialsPerBoot = limit; r.Pool.Jobs[0].EndSystem() != nil {
			t.Fatal("the system has not ended")
		}
		for range want {
			v, err := r.Worker(0).ExecuteCell(t.Context(), plan.Cell{Scenario: parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "cut")))})
			wantViolated(t, v, err)
			got = append(got, v.IsFromStandingSystem)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with the limit %d, the trials ran in the standing system: %v", limit, got)
		}
	}
}

// The reader must get neither the restored rows nor the event of the cell before, which has the same order.
func TestAReaderOfTheLogStartsAnewInAStandingSystem(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "cdc").Target)
	v := executeAfterAnotherCell(t, r, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill")))
	wantViolated(t, v, nil)
	if starts := report.StartsOf(v.History).Total; !v.IsFromStandingSystem || starts != 2 {
		t.Errorf("standing: %t; %d starts, want one before the order and one after the kill", v.IsFromStandingSystem, starts)
	}
}
