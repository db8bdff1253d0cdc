//go:build whole

package e2e

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// The merged shards give every cell the same status as an unsharded run, although each shard makes its own
// recordings.
func TestTheUnionOfTheShardsIsTheWholeRun(t *testing.T) {
	s := borrowSession(t)
	o := harness.Options{Out: t.TempDir(), Orders: 1, Points: `relay.0/broker "publish" #1`}
	run := func(shard harness.Shard) harness.Result {
		t.Helper()
		o := o
		o.Shard = shard
		r, err := s.Run(t.Context(), reference(t), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Verdict != properties.Pass {
			t.Fatalf("shard %s: %s: %v", shard, report.Headline(r), report.UnknownReasons(r))
		}
		return r
	}
	whole := run(harness.Shard{})
	const of = 3
	var parts []harness.Result
	var names []string
	exercised := 0
	for i := 1; i <= of; i++ {
		p := run(harness.Shard{Index: i, Of: of})
		if p.Points.Exercised == 0 || p.Points.Total != whole.Points.Total {
			t.Errorf("shard %d: %+v of %+v", i, p.Points, whole.Points)
		}
		exercised += p.Points.Exercised
		parts = append(parts, p)
		names = append(names, fmt.Sprint("shard ", i))
	}
	if exercised != whole.Points.Exercised {
		t.Errorf("the shards visit %d cells, the whole run %d: each cell is in one shard", exercised, whole.Points.Exercised)
	}
	joined, err := report.Merge(parts, names)
	if err != nil {
		t.Fatal(err)
	}
	if joined.Verdict != properties.Pass || joined.Points != whole.Points || joined.PlanDigest != whole.PlanDigest {
		t.Errorf("joined %s, %+v, %v; whole %+v", joined.Verdict, joined.Points, report.UnknownReasons(joined), whole.Points)
	}
	if got, want := cellStatuses(joined), cellStatuses(whole); !reflect.DeepEqual(got, want) {
		t.Errorf("joined:\n%v\nwhole:\n%v", got, want)
	}
	if len(cellStatuses(whole)) < 20 {
		t.Errorf("only %d cells were compared", len(cellStatuses(whole)))
	}
}

// cellStatuses returns the status and the reason of each cell in a result.
func cellStatuses(r harness.Result) map[string]string {
	all := map[string]string{}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			all[row.Run+row.After+": "+row.Text(c)] = string(c.Status) + " " + c.Reason
		}
	}
	return all
}
