//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A sweep finds a loss that only a chain shows, and saves that chain as the scenario.
func TestALossThatNeedsAChainIsFound(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-loses-after-many-starts")
	addSchema(startsSchema)(&target)
	result, err := s.Run(t.Context(), target, harness.Options{
		Out: t.TempDir(), Orders: 4, Faults: []faults.Kind{faults.Kill}, Points: `relay.0/broker "publish"`, Depth: harness.DepthSingle, Seed: 1,
		StopAtFirst: true, Replays: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	v := reproducedViolation(t, result, "no-lost-event")
	sc, err := scenario.Load(v.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if len(sc.Segments) == 0 && len(sc.Faults) < 2 {
		t.Errorf("the saved scenario is not a chain: %+v", sc)
	}
	if result.Verdict != properties.Fail {
		t.Errorf("the verdict is %s", result.Verdict)
	}
}

// These losses need empty tables, so a chain hides them. The cells that are kept out of chains must show them.
func TestALossThatNeedsEmptyTablesIsFound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target, points string
		kind           faults.Kind
		run            int // index of the recorded run
	}{
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Kill, 0},
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Cut, 0},
		{"app-caches-its-customer", `app.0/postgres "insert o`, faults.Cut, 0},
		{"relay-begins-with-a-snapshot", `relay.0/broker "publish" #`, faults.Cut, 1},
	} {
		t.Run(c.target+"/"+string(c.kind), func(t *testing.T) {
			s := borrowSession(t)
			target := variation(t, c.target)
			target.App.Abort = false
			addSchema(startsSchema + `; CREATE TABLE customers (name text PRIMARY KEY)`)(&target)
			r := prepareRun(t, s, target)
			if err := r.Recorder.RecordFirstRuns(t.Context(), c.run+1); err != nil {
				t.Fatal(err)
			}
			cells, _ := plan.ExchangeCells(r.Recorder.Recordings[c.run], plan.Options{Faults: []faults.Kind{c.kind}, PointFilter: c.points, UsesChains: true})
			alone := slices.DeleteFunc(slices.Clone(cells), func(c plan.Cell) bool { return c.Segment != nil })
			chained := slices.DeleteFunc(cells, func(c plan.Cell) bool { return c.Segment == nil })
			if len(chained) == 0 || anyCellFails(t, r, []plan.Cell{{Fault: chained[0].Fault, Scenario: plan.NewChain(chained).Scenario}}) {
				t.Errorf("a chain of %d cells shows the loss, or is empty: the test's premise is wrong", len(chained))
			}
			if !anyCellFails(t, r, alone) {
				t.Error("no unchained trial shows the loss")
			}
		})
	}
}
