//go:build whole

package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// During a broker outage, a relay with limited retries loses events, and a relay with unlimited retries does not.
func TestAnOutageExhaustsLimitedRetries(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{
		"relay-counts-its-tries": properties.Fail, "relay-doubles-its-pauses": properties.Pass,
	} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			target := variation(t, name)
			addSchema(pausesSchema)(&target)
			for away, want := range map[string]properties.Verdict{"": properties.Pass, ", for: 4s": want} {
				sc := parseScenario(t, "workload: [{place: {order: o1}}, {place: {order: o2}}]\n"+
					"faults: [{at: relay.0/broker \"publish\" #1 before, do: cut"+away+"}]\n")
				v := runTrials(t, s, target, sc, 1)[0]
				if !v.AllFaultsFired() || v.Judgement.Verdict != want {
					t.Errorf("%s: %s, want %s\n%s", v.Scenario.Faults[0], v.Judgement.Verdict, want, judgementText(v))
				}
			}
		})
	}
}

// During a database outage, a consumer loses the event if it allows five deliveries and rejects each at once.
func TestAnOutageExhaustsLimitedDeliveries(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{
		"consumer-has-five-deliveries": properties.Fail, "consumer-acknowledges-each": properties.Pass,
	} {
		t.Run(name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), variation(t, name))
			r.Options.Orders = 1
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			visited := 0
			for _, cell := range outageCells(r) {
				if cell.Fault.At.Link.Role != targets.RoleConsumer || cell.Fault.At.Moment != faults.Before {
					continue
				}
				visited++
				want := want
				if cell.Fault.On.Server == faults.Broker {
					want = properties.Pass
				}
				v, err := r.try(t.Context(), 0, cell.Scenario)
				if err != nil || !v.AllFaultsFired() || v.Judgement.Verdict != want {
					t.Errorf("%s: %s, want %s: %v\n%s", cell, v.Judgement.Verdict, want, err, judgementText(v))
				}
			}
			if visited != 2 {
				t.Errorf("%d outages of a consumer, want 2", visited)
			}
		})
	}
}

// The mutant's loop that frees claims ends during an outage. That shows only if an event is claimed and
// unpublished at that time.
func TestAnOutageEndsTheReaper(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"relay-loses-its-reaper": {properties.NoLostEvent}, "relay-keeps-its-reaper": nil} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			addSchema(leaseSchema)(&target)
			target.Drain.Seconds = 0.5
			r := prepareRun(t, borrowSession(t), target)
			r.Options.Orders = 1
			if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
				t.Fatal(err)
			}
			cells := slices.DeleteFunc(outageCells(r), func(c plan.Cell) bool {
				return c.Fault.At.Link.Role != targets.RoleRelay || c.Fault.At.Moment == faults.Before && len(c.Scenario.Faults) == 1
			})
			if len(cells) != 2 {
				t.Fatalf("got %v, want one at the claim and one at a failed publish", cells)
			}
			for _, cell := range cells {
				cell.Scenario.Faults[0].For = 2 * time.Second
				v, err := r.try(t.Context(), 0, cell.Scenario)
				wantViolated(t, v, err, want...)
			}
		})
	}
}

// A relay that is still connecting has not lost the event, however short its delivery deadline is.
func TestARelayThatStillConnectsHasLostNothing(t *testing.T) {
	v := runTrials(t, borrowSession(t), variation(t, "relay-connects-for-seconds"), parseScenario(t, oneOrder), 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Error(judgementText(v))
	}
}
