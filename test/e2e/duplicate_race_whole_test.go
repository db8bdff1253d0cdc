//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// Two instances of a consumer that receive an event at the same time must not both apply it.
func TestTwoDeliveriesAtOnce(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{"consumer-looks-first": properties.Fail, "consumer-looks-and-is-told": properties.Pass} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			consumer := *target.Consumer
			consumer.Names, consumer.Replicas = []string{"kitchen"}, 2
			target.Consumer = &consumer
			r := prepareRun(t, borrowSession(t), target)
			var cells []plan.Cell
			for i := 0; len(cells) == 0 && i < 30; i++ { // the broker chooses which instance gets the duplicate
				v, err := r.try(t.Context(), 0, parseScenario(t, "workload: [{place: {order: o1}}]\nfaults: [{at: 'relay.0/broker \"publish\" #1 unanswered', do: kill}]\n"))
				if err == nil && want == properties.Fail && triage.Violates(v.Judgement, properties.AppliedOnce) {
					continue // the message of a slow consumer was redelivered, so the race happened without holds
				}
				if err != nil || v.Judgement.Verdict != properties.Pass {
					t.Fatalf("one after another: %s, want pass: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
				}
				cells = plan.DuplicateRaceCells(plan.Recording{Run: plan.Run{Name: plan.RunStepwise, Scenario: v.Scenario}, History: v.History}, false)
			}
			if len(cells) != 1 {
				t.Fatalf("%d cells, want 1", len(cells))
			}
			v, err := r.try(t.Context(), 0, cells[0].Scenario)
			if err != nil || !v.AllFaultsFired() || !v.AllHoldsEndedAsPlanned() || v.Judgement.Verdict != want {
				t.Errorf("%s: %s, want %s: %v\n%s", cells[0], v.Judgement.Verdict, want, err, judgementText(v))
			}
		})
	}
}
