//go:build whole

package e2e

import (
	"maps"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// If only a trial with faults reveals the daemon, the trial is unknown because of the daemon, and not because of a
// server error.
func TestADaemonLeavesATrialUnknown(t *testing.T) {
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

// The first process of most daemons ends at once.
func TestADaemonWhoseParentExitsIsReportedWithAFix(t *testing.T) {
	target := reference(t)
	target.Relay.Start, target.Go = []string{"sh", "-c", "setsid sleep 1 &"}, maps.Clone(target.Go)
	delete(target.Go, targets.RoleRelay)
	_, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "relay.0 exited by itself", "start it in the foreground")
}

// A role that starts a process which a kill cannot reach is bad input. The fault-free run reports that, with the
// fix.
func TestTheFaultFreeRunReportsADaemon(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "relay-daemonizes"))
	_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "relay.0 left a process behind that holds its connections", "start it in the foreground")
}
