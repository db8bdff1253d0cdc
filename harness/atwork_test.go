package harness

import (
	"os"
	"runtime"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Silence, pause and stop each have a cell in the sweep that convicts a mutant and acquits its twin. A
// kill at the same point convicts neither; in make whole, which takes minutes, no cell of any other fault does.
func TestFaultsAtWork(t *testing.T) {
	t.Parallel()
	twoConsumers := func(target *targets.Target) {
		schema(claimSchema)(target)
		consumer := *target.Consumer
		consumer.Replicas = 2
		target.Consumer, target.Drain.Seconds = &consumer, 1
	}
	inOrder := func(target *targets.Target) {
		schema(leaseSchema)(target)
		target.Relay.Replicas, target.Claims = 2, []string{properties.PerCustomerOrder}
	}
	for _, c := range []struct {
		do                            faults.Kind
		point, mutant, twin, property string
		vary                          func(*targets.Target)
	}{
		{faults.Silence, `relay.0/postgres "update outbox"`, "relay-has-no-timeout", "relay-counts-on-tcp", properties.NoLostEvent, nil},
		{faults.Stop, `"publish" #1 before`, "relay-marks-when-it-is-stopped", "relay-rolls-back-when-it-is-stopped", properties.NoLostEvent, nil},
		{faults.Stop, `"publish" #1 unanswered`, "relay-marks-the-rest-when-it-is-stopped", "relay-leaves-the-rest-when-it-is-stopped", properties.NoLostEvent, nil},
		{faults.Pause, `insert effects" #1 before`, "consumer-has-no-fence", "consumer-has-a-fence", properties.AppliedOnce, twoConsumers},
		{faults.Pause, `relay.*/broker "publish" #1 before`, "relay-leases", "relay-takes-turns", properties.PerCustomerOrder, inOrder},
	} {
		for name, want := range map[string][]string{c.mutant: {c.property}, c.twin: nil} {
			if c.do == faults.Silence && runtime.GOOS != "linux" {
				want = nil // only Linux keeps a connection silent
			}
			t.Run(name, func(t *testing.T) {
				target := variation(t, name)
				if c.vary != nil {
					c.vary(&target)
				}
				r := prepared(t, borrow(t), target)
				cell := onlyCell(t, r, c.do, c.point)
				try := r.try
				if want != nil {
					try = r.tryAgain // a proof takes over a minute
				}
				v, err := try(t.Context(), 0, cell.Scenario)
				wantViolated(t, v, err, want...)
				if want != nil && c.property != properties.PerCustomerOrder {
					cell.Scenario.Faults = []faults.Fault{{At: cell.Fault.At, Do: faults.Kill}}
					v, err = r.try(t.Context(), 0, cell.Scenario)
					wantViolated(t, v, err)
					if os.Getenv("OUTBOXTEST_WHOLE") != "" {
						passesAllBut(t, target, c.do)
					}
				}
			})
		}
	}
}

func passesAllBut(t *testing.T, target targets.Target, do faults.Kind) {
	t.Helper()
	others := slices.DeleteFunc(plan.DefaultFaults(), func(k faults.Kind) bool { return k == do })
	result, err := Run(t.Context(), target, Options{Out: t.TempDir(), Orders: 1, Faults: others})
	if t.Logf("%v: %+v", others, result.Points); err != nil || result.Verdict != properties.Pass {
		t.Errorf("%s, %v: %v %+v", result.Verdict, err, result.Why, result.Properties)
	}
}

// onlyCell is the one cell that a sweep of one order plans for a fault at a point.
func onlyCell(t *testing.T, r *run, do faults.Kind, point string) plan.Cell {
	t.Helper()
	r.Options.Orders, r.Options.Faults, r.Options.Points = 1, []faults.Kind{do}, point
	if err := r.Recorder.RecordFirst(t.Context(), 2); err != nil || !r.Recorder.AllPassed {
		t.Fatalf("the fault-free runs earn no pass: %v", err)
	}
	cells, err := r.Plan()
	if err != nil || len(cells) != 1 {
		t.Fatalf("the cells are %v: %v", cells, err)
	}
	return cells[0]
}

// wantViolated wants a trial with a verdict that violates these properties and no other.
func wantViolated(t *testing.T, v triage.Trial, err error, want ...string) {
	t.Helper()
	if err != nil || !v.AllFired() || v.Judgement.Verdict == properties.UnknownResult || !slices.Equal(triage.ViolatedProperties(v.Judgement), want) {
		t.Errorf("%v: %s, violated %v, want %v: %v\n%s", v.Scenario.Faults, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), want, err, toldOf(v))
	}
}
