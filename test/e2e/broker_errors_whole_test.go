//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// On each broker, the reference survives every default refusal and a poison order. A mutant that takes one of the
// refusals for a success loses its event.
func TestTheBrokersErrors(t *testing.T) {
	t.Parallel()
	mutants := map[faults.Refusal]string{
		brokers.NoResponders: "unroutable-as-sent", brokers.Nack: "refused-as-sent", brokers.Return: "unroutable-as-sent",
		"UNKNOWN_SERVER_ERROR": "swallow-publish-error", brokers.BatchEntry: "refused-as-sent",
		brokers.ServiceUnavailable: "mark-on-any-status",
	}
	for _, d := range brokers.All() {
		if d.IsAbsent {
			continue
		}
		t.Run(string(d.Kind), func(t *testing.T) {
			s := sessionOnBroker(t, string(d.Kind))
			wantPass := func(t *testing.T, target, text string, with faults.Refusal) {
				v := runTrials(t, s, findBuiltin(t, target).Target, parseScenario(t, text), 1)[0]
				if v.Judgement.Verdict != properties.Pass || !hasRefusedPublish(v, with) {
					t.Errorf("%s: the verdict is %s, and a publish was refused: %v: %s", target, v.Judgement.Verdict, hasRefusedPublish(v, with), judgementText(v))
				}
			}
			for _, with := range d.DefaultRefusals {
				twin, violated, text := "polling", properties.NoLostEvent, refuseFirstPublish(string(with))
				if with == brokers.BatchEntry { // each consumer has a queue, and only one of them lacks the event
					twin, violated = "polling-batches", properties.AppliedOnce
				}
				t.Run(string(with)+" twin", func(t *testing.T) { wantPass(t, twin, text, with) })
				if mutant := mutants[with]; mutant != "" {
					t.Run(string(with)+" mutant", func(t *testing.T) {
						wantViolated(t, runTrials(t, s, findBuiltin(t, mutant).Target, parseScenario(t, text), 1)[0], nil, violated)
					})
				}
			}
			t.Run("poison", func(t *testing.T) {
				wantPass(t, "polling", poisonAfterAnOrder+"  - place: {order: o2, customer: c1}\n", d.PoisonRefusal)
			})
		})
	}
}

func hasRefusedPublish(v triage.Trial, with faults.Refusal) bool {
	return slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Wire != nil && e.Wire.RefusedWith == string(with) })
}
