//go:build whole

package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
)

// Where only the faulted trial shows it, that trial is unknown for this reason,
// not for the want of a server.
func TestADaemonLeavesAChainUnknown(t *testing.T) {
	r := prepared(t, borrow(t), variation(t, "relay-daemonizes"))
	v, err := r.try(t.Context(), 0, parse(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    pace: batch
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`))
	if err != nil {
		t.Fatal(err)
	}
	told := strings.Join(v.Judgement.Why, "\n")
	if v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(told, "start it in the foreground") || v.InfraErr != nil {
		t.Errorf("%s: %s (%v)", v.Judgement.Verdict, told, v.InfraErr)
	}
}

// The doctor names the step of the role, and the mend.
func TestTheDoctorSeesADaemon(t *testing.T) {
	s := borrow(t)
	out, err := s.Examine(t.Context(), variation(t, "relay-daemonizes"), Options{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range out.Steps {
		if step.State == diagnosis.Wrong && step.Name == diagnosis.Relay && strings.Contains(step.Mend, "start it in the foreground") {
			return
		}
	}
	t.Errorf("nothing is wrong with the relay: %+v", out.Steps)
}

// A chain whose target turned out not to be what it must be leaves the run unknown, though its cells pass alone.
func TestAMisbehavedChainIsTold(t *testing.T) {
	r := prepared(t, borrow(t), reference(t))
	cells := chainOf(t, r, "relay.0/broker")
	r.Pool.Jobs = []sweep.Job{misbehaving{r.Pool.Jobs[0]}}
	walkOver(t, r, cells[:2])
	if _, undecided := r.Findings.Counts(); undecided != 1 {
		t.Error("it is not told")
	}
}
