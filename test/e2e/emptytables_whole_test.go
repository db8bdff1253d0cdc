//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// These losses need empty tables, so the second order cannot stand in for the first.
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
			cells, _ := plan.ExchangeCells(r.Recorder.Recordings[c.run], plan.Options{Faults: []faults.Kind{c.kind}, PointFilter: c.points, OmitsAlikeCells: true})
			if !anyCellFails(t, r, cells) {
				t.Error("no cell shows the loss")
			}
		})
	}
}
