//go:build whole

package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A loss that only a chain shows is found, and its file brings it back.
func TestALossThatTakesAChainIsFound(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-loses-after-many-starts")
	schema(startsSchema)(&target)
	result, err := s.Run(t.Context(), target, Options{
		Out: t.TempDir(), Orders: 4, Faults: []faults.Kind{faults.Kill}, Points: `relay.0/broker "publish"`, Depth: DepthSingle, Seed: 1,
		StopAtFirst: true, Replays: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	v := conviction(t, result, "no-lost-event")
	sc, err := scenario.Load(v.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if len(sc.Segments) == 0 && len(sc.Faults) < 2 {
		t.Errorf("the file holds no chain: %+v", sc)
	}
	if result.Verdict != properties.Fail {
		t.Errorf("the verdict is %s", result.Verdict)
	}
}

// The other way round: a standing system hides these losses, and the cells that are kept out of chains show them.
func TestALossThatTakesEmptyTablesIsFound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target, points string
		kind           faults.Kind
		run            int // of the recorded ones
	}{
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Kill, 0},
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Cut, 0},
		{"app-caches-its-customer", `app.0/postgres "insert o`, faults.Cut, 0},
		{"relay-begins-with-a-snapshot", `relay.0/broker "publish" #`, faults.Cut, 1},
	} {
		t.Run(c.target+"/"+string(c.kind), func(t *testing.T) {
			s := borrow(t)
			target := variation(t, c.target)
			target.App.Abort = false
			schema(startsSchema + `; CREATE TABLE customers (name text PRIMARY KEY)`)(&target)
			r := prepared(t, s, target)
			if err := r.Recorder.RecordFirst(t.Context(), c.run+1); err != nil {
				t.Fatal(err)
			}
			cells, _ := plan.ExchangeCells(r.Recorder.Recordings[c.run], plan.Options{Faults: []faults.Kind{c.kind}, Points: c.points, Chained: true})
			alone := slices.DeleteFunc(slices.Clone(cells), func(c plan.Cell) bool { return c.Segment != nil })
			chained := slices.DeleteFunc(cells, func(c plan.Cell) bool { return c.Segment == nil })
			if len(chained) == 0 || convicts(t, r, []plan.Cell{{Fault: chained[0].Fault, Scenario: plan.NewChain(chained).Scenario}}) {
				t.Errorf("a chain of %d cells shows the loss, or there is none: this test shows nothing", len(chained))
			}
			if !convicts(t, r, alone) {
				t.Error("no trial of its own shows the loss")
			}
		})
	}
}
