package trial

import (
	"context"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/ports"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// Callers of this package need these names from the packages below it.
type (
	// TargetError says that the target or its manifest is unfit for a trial.
	TargetError = target.TargetError
	// Stage names the step at which a [TargetError] happened.
	Stage = target.Stage
	// Observations are what a fault-free trial saw in addition to its history.
	Observations = notes.Observations
	// Ports hands out the ports on which instances listen.
	Ports = ports.Pool
	// Containers holds what trials share when roles run in containers.
	Containers = target.Containers
)

// These are the stages that callers tell apart. Package target has all of them.
const (
	StageStart = target.StageStart
	StageReady = target.StageReady
	StageExit  = target.StageExit
	StageLog   = target.StageLog
)

// NewPorts is [ports.NewPool].
func NewPorts() *Ports { return ports.NewPool() }

// NewContainers is [target.NewContainers].
func NewContainers(connect func(context.Context) (*engine.Engine, error)) *Containers {
	return target.NewContainers(connect)
}

// Build is [target.Build].
func Build(ctx context.Context, t targets.Target, guard *proc.Guard, dir string, progress func(done, total int)) error {
	return target.Build(ctx, t, guard, dir, progress)
}

// Instances is [target.Replicas].
func Instances(t targets.Target, s scenario.Scenario) map[string]int { return target.Replicas(t, s) }
