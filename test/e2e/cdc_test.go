package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay that reads a replication slot loses nothing under faults at its status updates and its publishes. This
// shows that the codec follows a connection into replication, and that changes which the slot sends again do no
// harm. The slot properties that the relay claims hold too. (make soak runs the whole sweep.)
func TestChangeDataCapturePasses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ target, points string }{
		{"cdc", "publish"},
		{"cdc", "status"},
		{"cdc-orders", "publish"},
	} {
		if leftToWhole(c.target+" at "+c.points, "cdc at status") {
			continue
		}
		t.Run(c.target+" at "+c.points, func(t *testing.T) {
			s := borrowSession(t)
			result, err := s.Run(t.Context(), findBuiltin(t, c.target).Target, harness.Options{Out: t.TempDir(), Orders: 1, Depth: harness.DepthSingle, Points: c.points})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != properties.Pass || result.Points.Exercised == 0 || result.Points.Unreached > 0 {
				t.Errorf("%s, %+v: %v %v", result.Verdict, result.Points, result.Why, result.Properties)
			}
			for _, claim := range []string{properties.PositionNeverPassesDelivery, properties.WALIsBounded} {
				if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == claim && p.Claimed && p.Verdict == properties.Pass }) {
					t.Errorf("%s was not judged: %v", claim, result.Properties)
				}
			}
		})
	}
}

// These mutants lose an event when the relay dies between the two publishes of one transaction. A mutant that
// confirms too early may also violate the position rule, with or without the kill.
func TestChangeDataCaptureMutants(t *testing.T) {
	t.Parallel()
	for _, b := range builtin.All() {
		if b.ReferenceName != "cdc" || b.ExpectedViolation != properties.NoLostEvent {
			continue
		}
		if leftToWhole(b.Name, "confirm-inside-transaction") {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), b.Target)
			// A status update and a publish are in flight together, and either may come first.
			fault := `{at: 'relay.0/postgres "status" #1 after', do: kill, drop: ['relay.0/broker "publish" #2 before']}`
			early := []string{properties.PositionNeverPassesDelivery}
			if b.Name == "slot-made-anew" { // this mutant confirms after both publishes
				fault, early = faultAt(`relay.0/broker "publish" #2 before`, "kill"), nil
			}
			sc := parseScenario(t, withFaults(oneOrder, fault))
			faultFree, err := r.try(t.Context(), 0, sc.Calm())
			if err != nil {
				t.Fatal(err)
			}
			// A race between two connections decides whether an early confirmation is visible.
			got := triage.ViolatedProperties(faultFree.Judgement)
			if faultFree.Judgement.Verdict != properties.Pass || slices.ContainsFunc(got, func(p string) bool { return !slices.Contains(early, p) }) {
				t.Fatalf("without a fault: %s, violated: %v, want at most %v: %s", faultFree.Judgement.Verdict, got, early, judgementText(faultFree))
			}
			r.Baselines.AddFaultFreeTrial(faultFree)
			for range 2 {
				v, err := r.try(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				got := triage.ViolatedProperties(v.Judgement)
				if !slices.Contains(got, b.ExpectedViolation) || slices.ContainsFunc(got, func(p string) bool { return p != b.ExpectedViolation && !slices.Contains(early, p) }) {
					t.Errorf("%s, violated: %v, want %s and at most %v: %s", v.Judgement.Verdict, got, b.ExpectedViolation, early, judgementText(v))
				}
			}
		})
	}
}

// confirmedBetween reports whether a relay confirmed a position beyond an order's transaction after it received
// the order's row and before it published the event.
func confirmedBetween(history []properties.Event) bool {
	commits := map[string]uint64{}
	sent := map[string]bool{}
	for _, e := range history {
		w := e.Wire
		switch {
		case w == nil:
		case w.What == properties.WirePush && len(w.Orders) == 1 && commits[w.Orders[0]] == 0:
			commits[w.Orders[0]] = w.Position
		case w.Label == "publish":
			sent[w.Order] = true
		case w.What == properties.WireOneWay:
			for order, commit := range commits {
				if w.Position > commit && !sent[order] {
					return true
				}
			}
		}
	}
	return false
}
