//go:build whole

package e2e

import (
	"runtime"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// withTimeForARetry gives [finishCall] a deadline that it keeps: it retries a lost publish only after five seconds.
func withTimeForARetry(target *targets.Target) { target.Drain.Seconds = 1 }

// Silence, pause and stop each have a cell that fails a mutant and passes its twin. Only that fault finds the bug:
// the mutant passes a kill at the same point, and a quick run has no silence and no pause.
func TestSilencePauseAndStopFindTheirMutants(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		do                            faults.Kind
		point, mutant, twin, property string
		vary                          func(*targets.Target)
	}{
		{faults.Silence, `relay.0/postgres "update outbox"`, "relay-has-no-timeout", "relay-counts-on-tcp", properties.SurvivesSilentConnections, nil},
		{faults.Stop, `"publish" #1 before`, "relay-marks-when-it-is-stopped", "relay-rolls-back-when-it-is-stopped", properties.NoLostEvent, nil},
		{faults.Stop, `"publish" #1 unanswered`, "relay-marks-the-rest-when-it-is-stopped", "relay-leaves-the-rest-when-it-is-stopped", properties.NoLostEvent, withTimeForARetry},
		{faults.Pause, `insert effects" #1 before`, "consumer-has-no-fence", "consumer-has-a-fence", properties.AppliedOnce, withTwoLeasingConsumers},
		{faults.Pause, `relay.*/broker "publish" #1 before`, "relay-leases", "relay-takes-turns", properties.PerCustomerOrder, withTwoOrderedRelays},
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
				r := prepareRun(t, borrowSession(t), target)
				cell := onlyCell(t, r, c.do, c.point)
				try := r.try
				if want != nil {
					try = r.recheck // a proof takes over a minute
				}
				v, err := try(t.Context(), 0, cell.Scenario)
				wantViolated(t, v, err, want...)
				if want != nil && c.property != properties.PerCustomerOrder {
					cell.Scenario.Faults = []faults.Fault{{At: cell.Fault.At, Do: faults.Kill}}
					v, err = r.try(t.Context(), 0, cell.Scenario)
					wantViolated(t, v, err)
				}
				if want != nil && c.property != properties.PerCustomerOrder && c.do != faults.Stop {
					wantQuickRunPasses(t, r.session, target)
				}
			})
		}
	}
}
