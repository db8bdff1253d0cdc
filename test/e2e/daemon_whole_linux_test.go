//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
)

// If only a trial with faults reveals the daemon, the trial is unknown because of the daemon, and not because of a
// server error.
func TestADaemonLeavesAChainUnknown(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "relay-daemonizes"))
	v, err := r.try(t.Context(), 0, parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    pace: batch
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`))
	if err != nil {
		t.Fatal(err)
	}
	reported := strings.Join(v.Judgement.Why, "\n")
	if v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(reported, "start it in the foreground") || v.InfraErr != nil {
		t.Errorf("%s: %s (%v)", v.Judgement.Verdict, reported, v.InfraErr)
	}
}

// The doctor fails the relay's step and suggests the fix.
func TestTheDoctorSeesADaemon(t *testing.T) {
	s := borrowSession(t)
	out, err := s.Examine(t.Context(), variation(t, "relay-daemonizes"), harness.Options{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range out.Steps {
		if step.State == diagnosis.Wrong && step.Name == diagnosis.Relay && strings.Contains(step.Mend, "start it in the foreground") {
			return
		}
	}
	t.Errorf("the doctor does not fail the relay's step with the fix: %+v", out.Steps)
}

// A TargetError in a chain leaves the run unknown, even if the chain's cells pass alone.
func TestATargetErrorInAChainIsReported(t *testing.T) {
	r := prepareRun(t, borrowSession(t), reference(t))
	cells := chainableCells(t, r, "relay.0/broker")
	r.Pool.Jobs = []sweep.Job{targetErrorJob{r.Pool.Jobs[0]}}
	visitCells(t, r, cells[:2])
	if _, undecided := r.Findings.Counts(); undecided != 1 {
		t.Error("the chain's TargetError is not counted as an unknown trial")
	}
}
