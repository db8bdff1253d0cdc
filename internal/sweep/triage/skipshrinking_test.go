package triage

import "testing"

func TestWithoutShrinkingAViolationIsStillReplayed(t *testing.T) {
	for _, skips := range []bool{false, true} {
		tr, v := newTestTriager(t), lost(t, `relay.0/postgres "commit" #1 after`)
		v.Scenario.Workload = parse(t, "workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}]\n").Workload
		tr.Executor, tr.SkipsShrinking = firesAndLoses{logsDir: t.TempDir()}, skips
		if err := tr.AddTrial(t.Context(), v, "stepwise"); err != nil {
			t.Fatal(err)
		}
		if entry := tr.Findings.allFindings[0].reportEntry; entry.Reproduced.Failed == 0 || (entry.Shrunk == nil) != skips {
			t.Errorf("skips %v: replayed %+v, shrunk %+v", skips, entry.Reproduced, entry.Shrunk)
		}
	}
}
