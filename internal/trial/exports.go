package trial

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/trial/skipper"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// These aliases let callers use types of the subpackages without importing the subpackages.
type (
	// TargetError says that the target or its manifest has a problem that prevents a trial.
	TargetError = target.TargetError
	// Stage names the step at which a [TargetError] happened.
	Stage = target.Stage
	// Observations are what a fault-free trial saw in addition to its history.
	Observations = notes.Observations
	// Ports is a pool that assigns the TCP ports on which instances listen.
	Ports = target.PortPool
	// Containers holds the container engine, the images and the networks that trials share.
	Containers = target.Containers
)

// These are the only stages that callers need to compare with. Package target defines the full list.
const (
	StageStart   = target.StageStart
	StageReady   = target.StageReady
	StageExit    = target.StageExit
	StageGivesUp = target.StageGivesUp
	StageLog     = target.StageLog
)

// NewPortPool returns a pool in which no port is in use.
func NewPortPool() *Ports { return target.NewPortPool() }

// NewContainers returns a Containers that has no images and no networks yet. See [target.NewContainers].
func NewContainers(connect func(context.Context) (*engine.Engine, error)) *Containers {
	return target.NewContainers(connect)
}

// Build runs the target's build commands. See [target.Build].
func Build(ctx context.Context, t targets.Target, guard *proc.Guard, dir string, progress func(done, total int)) error {
	if skipper.WhyTargetNeedsRealClock(t) != "" {
		t.Clock = manifest.ClockReal
	}
	return target.Build(ctx, t, guard, dir, progress)
}

// BuildImages builds the images of the roles that run in containers. See [target.Launcher.PrepareImages].
func BuildImages(ctx context.Context, t targets.Target, containers *Containers) error {
	return (&target.Launcher{Target: t, Containers: containers}).PrepareImages(ctx)
}

// InstanceCountByRole returns how many instances of each role the scenario runs, by the role's name.
func InstanceCountByRole(t targets.Target, s scenario.Scenario) map[string]int {
	return target.InstanceCountByRole(t, s)
}

// ClockChoice says whether the trials of a run skip idle time, and why not.
type ClockChoice = skipper.Choice

// SharedSchema lets the jobs of a run execute a slow schema step once.
type SharedSchema = target.SharedSchema
