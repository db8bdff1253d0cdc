//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A consumer that applies several messages concurrently must not use cumulative acknowledgements.
func TestCumulativeAcksLoseConcurrentMessages(t *testing.T) {
	t.Parallel()
	for target, want := range map[string]properties.Verdict{"consumer-acknowledges-all-before": properties.Fail, "consumer-acknowledges-each": properties.Pass} {
		t.Run(target, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), variation(t, target))
			r.Options.Orders = 3
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !r.Recorder.AllPassed {
				t.Fatalf("the fault-free runs do not pass: %v", r.Findings.Result("").Why)
			}
			var cells []plan.Cell
			for _, rec := range r.Recorder.Recordings[1:] {
				cells = append(cells, plan.New([]plan.Recording{rec}, plan.Options{}).CellsOfRows("slow-publish", "slow-effect")...)
			}
			// Timing decides which message a cell holds, and nothing is lost if it is the last message.
			const rounds = 10
			worst := properties.Pass
			for range rounds {
				for _, cell := range cells {
					v, err := r.try(t.Context(), 0, cell.Scenario)
					if err != nil {
						t.Fatal(err)
					}
					t.Logf("%s: %s, %d faults fired, violated: %v %v", cell, v.Judgement.Verdict, v.FiredFaultCount(), triage.ViolatedProperties(v.Judgement), v.UnknownReasons())
					worst = worst.Worse(v.Judgement.Verdict)
				}
				if worst == want {
					break
				}
			}
			if len(cells) == 0 || worst != want {
				t.Errorf("%d cells, the worst verdict is %s; want %s", len(cells), worst, want)
			}
		})
	}
}
