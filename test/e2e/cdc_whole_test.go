//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A relay that starts after the first order reads that order from the table, so its slot delivers less than in the
// recorded run. If a fault does not fire for that reason, the trial is retried with the relay started first.
func TestAFaultFiresAlthoughTheRelayStartsLate(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-comes-after-the-order")
	sc, err := harness.OneLine(target, `cut at relay.0/postgres "xlogdata" #4 before`, plan.RunStepwise, harness.Options{Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	replayed, err := s.Replay(t.Context(), target, sc, 1, harness.Options{Out: t.TempDir(), Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Judgement.Verdict != properties.Pass {
		t.Errorf("%s: %v", replayed.Judgement.Verdict, replayed.Judgement.Why)
	}
}

// Some misuses of a slot show without a crash. A confirmation and a publish use different connections, so a hold
// forces the usual order, in which the confirmation is first.
func TestSlotMisuseIsFoundWithoutACrash(t *testing.T) {
	t.Parallel()
	claiming := func(target targets.Target) targets.Target {
		target.Claims = []string{properties.PositionNeverPassesDelivery, properties.WALIsBounded}
		return target
	}
	held := func(publish string) string {
		return withFaults(oneOrder, `{at: 'relay.0/broker "publish" `+publish+` before', do: hold, until: 'relay.0/postgres "status" #1 after'}`)
	}
	for _, c := range []struct {
		name     string
		target   targets.Target
		scenario string
		violated string
	}{
		{"positions confirmed with the publish", claiming(findBuiltin(t, "confirm-while-publishing").Target), held("#1"), properties.PositionNeverPassesDelivery},
		{"positions confirmed between two publishes", claiming(findBuiltin(t, "confirm-inside-transaction").Target), held("#2"), properties.PositionNeverPassesDelivery},
		{"positions of its own alone", claiming(findBuiltin(t, "confirm-only-own").Target), oneOrder, properties.WALIsBounded},
		{"a slot that nobody reads", variation(t, "relay-leaves-a-slot-behind"), oneOrder, properties.WALIsBounded},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), c.target)
			v, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
			if err == nil && c.scenario != oneOrder {
				r.Baselines.AddFaultFreeTrial(v)
				v, err = r.try(t.Context(), 0, parseScenario(t, c.scenario))
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := triage.ViolatedProperties(v.Judgement); v.Judgement.Verdict != properties.Fail || !slices.Equal(got, []string{c.violated}) {
				t.Errorf("%s, violated: %v, want %s: %s", v.Judgement.Verdict, got, c.violated, judgementText(v))
			}
		})
	}
}

// If the event is in a later transaction, a relay may confirm the order's row before it publishes the event. This
// also holds if the event names the order by its row id, so that no column contains the order's token.
func TestTheOrdersOwnRowMayBeConfirmed(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "app-writes-its-event-apart"))
	between := 0 // depends on timing
	for _, fault := range []string{"", faultAt(`relay.0/broker "publish" #1 unanswered`, "kill"), faultAt(`relay.0/postgres "status" #1 after`, "kill"),
		faultAt(`relay.0/broker "publish" #1 before`, "hang"), faultAt(`relay.0/broker "publish" #2 unanswered`, "cut")} {
		sc := parseScenario(t, threeOrders)
		if fault != "" {
			sc = parseScenario(t, withFaults(threeOrders, fault))
		}
		v, err := r.try(t.Context(), 0, sc)
		if err != nil {
			t.Fatal(err)
		}
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("%s: %s: %s", fault, v.Judgement.Verdict, judgementText(v))
		}
		if confirmedBetween(v.History) {
			between++
		}
		if fault == "" {
			r.Baselines.AddFaultFreeTrial(v)
		}
	}
	if between == 0 {
		t.Error("no trial confirmed a position between an order's row and its event")
	}
}

// The relay is held before it creates its slot until an order commits. So the trial must place the order without
// waiting for the relay.
func TestOrdersDoNotWaitForAHeldRelay(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "cdc").Target)
	sc := parseScenario(t, withFaults(oneOrder, `{at: 'relay.0/postgres "select pg_create_logical_replication_slot()" #1 before', do: hold, until: 'app.0/postgres "commit" #1 after'}`))
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	if v.Judgement.Verdict != properties.Pass || !v.AllHoldsEndedAsPlanned() {
		t.Error(judgementText(v))
	}
}
