package harness

import (
	"context"
	"maps"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A role that leaves a process behind which no kill reaches is bad input: the
// fault-free run tells it, with the mend.
func TestADaemonIsToldByTheFaultFreeRun(t *testing.T) {
	r := prepared(t, borrow(t), variation(t, "relay-daemonizes"))
	_, err := r.try(t.Context(), 0, parse(t, oneOrder))
	blames(t, err, "relay.0 left a process behind that holds its connections", "start it in the foreground")
}

// The first process of most daemons ends at once.
func TestADaemonThatLeavesItsPostIsToldTheMend(t *testing.T) {
	target := reference(t)
	target.Relay.Start, target.Go = []string{"sh", "-c", "setsid sleep 1 &"}, maps.Clone(target.Go)
	delete(target.Go, targets.RoleRelay)
	_, err := prepared(t, borrow(t), target).try(t.Context(), 0, parse(t, oneOrder))
	blames(t, err, "relay.0 exited by itself", "start it in the foreground")
}

// misbehaving is a job whose target is not what it must be in any chain.
type misbehaving struct{ sweep.Job }

func (j misbehaving) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	if len(s.Segments) == 0 {
		return j.Job.Execute(ctx, s, b, m)
	}
	return trial.Outcome{}, &trial.TargetError{Stage: trial.StageExit, Instance: "relay.0", What: "left a process behind"}
}
