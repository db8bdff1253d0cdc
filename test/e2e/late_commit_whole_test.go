//go:build whole

package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// The relay's table lock waits for the commit that an overlap holds, and the ledger queries wait for that lock.
// The trial must still pass.
func TestARelayThatLocksTheTable(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "relay-locks-the-table"))
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	v, err := r.try(ctx, 0, parseScenario(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}]}]\n"))
	if err != nil || v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s, want pass: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}

// A relay that marks more rows than it read needs no crash to lose an event. A commit between the read and the
// mark is enough.
func TestALateCommitLandsBetweenTwoStatementsOfARelay(t *testing.T) {
	s := borrowSession(t)
	for _, c := range []struct {
		target string
		want   properties.Verdict
	}{{"relay-marks-a-range", properties.Fail}, {"relay-empties-the-table-when-it-starts", properties.Fail}, {"polling", properties.Pass}} {
		t.Run(c.target, func(t *testing.T) {
			target := findBuiltin(t, "polling").Target
			if c.target != "polling" {
				target = variation(t, c.target)
			}
			r := prepareRun(t, s, target)
			r.Options.Orders = 1
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !r.Recorder.AllPassed {
				t.Fatalf("the fault-free runs do not pass: %v", r.Findings.Result("").Why)
			}
			tried := 0
			worst := properties.Pass
			for _, rec := range r.Recorder.Recordings {
				cells, _ := plan.ExchangeCells(rec, plan.Options{Faults: []faults.Kind{faults.Hold}})
				for _, cell := range cells {
					v, err := r.Worker(0).ExecuteCell(t.Context(), cell)
					if err != nil {
						t.Fatal(err)
					}
					if !v.AllFaultsFired() {
						t.Errorf("%s did not fire: %s", cell, v.WhyNotFired())
					}
					t.Logf("%s: %s %v", cell, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement))
					tried, worst = tried+1, worst.Worse(v.Judgement.Verdict)
				}
			}
			if tried == 0 || worst != c.want {
				t.Errorf("%d cells with a late commit, the worst verdict is %s; want %s", tried, worst, c.want)
			}
		})
	}
}
