//go:build whole

package e2e

import (
	"os"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A chain's violation is reported with the cell that reproduces it alone. If no cell does, it is reported with the
// chain.
func TestAViolationInAChainIsAlwaysReported(t *testing.T) {
	t.Parallel()
	for name, hidden := range map[string]bool{"shown alone": false, "only in the chain": true} {
		t.Run(name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), findBuiltin(t, "send-inside-transaction").Target)
			cells := chainableCells(t, r, `app.0/postgres "commit"`)
			r.Options.StopAtFirst, r.Options.Replays = true, 1
			for i := range cells {
				if hidden {
					cells[i].Scenario.Faults = parseScenario(t, withFaults(oneOrder, faultAt(`app.0/postgres "connect" #1 before`, "cut"))).Faults
				}
			}
			got := visitCells(t, r, cells)
			if len(violations(r)) != 1 || !slices.Contains(report.CaughtBy(r.Result()), properties.NoGhostEvent) || (got.by[report.Violated] == 0) != hidden {
				t.Fatalf("%d findings, %v, %+v", len(violations(r)), violations(r), got)
			}
			if kept, err := os.ReadDir(violations(r)[0].Logs); err != nil || len(kept) == 0 {
				t.Errorf("the logs are gone: %v", err)
			}
		})
	}
}

// A second bug that only a chain shows is reported, even if another fault has already violated the same property.
func TestAViolationInAChainIsNotBlamedOnAnotherFault(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "send-inside-transaction").Target)
	r.Options.StopAtFirst, r.Options.Replays = true, 1
	ghost := func(text string) triage.Trial {
		v, err := r.try(t.Context(), 0, parseScenario(t, text))
		if err != nil || v.Judgement.Verdict != properties.Fail {
			t.Fatalf("%v: %s", err, judgementText(v))
		}
		return v
	}
	if err := r.Worker(0).Triage(t.Context(), ghost(withFaults(oneOrder, faultAt(`app.0/postgres "commit" #1 before`, "cut"))), ""); err != nil {
		t.Fatal(err)
	}
	for do, want := range map[string]bool{"cut": true, "kill": false} {
		chain := ghost(oneOrder + `segments: [{workload: [{place: {order: o2}}], faults: [{at: 'app.0/postgres "commit" #1 before', do: ` + do + `}]}]`)
		if got := r.Findings.HasSeenChainViolations(chain); got != want {
			t.Errorf("the cut explains a chain with a %s: %t", do, got)
		}
	}
}

// If a cell's fault does not fire in a chain, the other cells still count. That cell gets its own trial.
func TestAChainCountsOnlyCellsWhoseFaultsFire(t *testing.T) {
	r := prepareRun(t, borrowSession(t), reference(t))
	cells := chainableCells(t, r, "relay.0/broker")
	cells[1].Segment.Faults[0].At.N = 7
	if got := visitCells(t, r, cells); got.chains != 1 || got.alone != 1 || got.by[report.Exercised] != len(cells) {
		t.Errorf("of %d cells: %+v, want one chain, and one cell alone", len(cells), got)
	}
}
