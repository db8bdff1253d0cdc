package trial

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/targets"
)

// Watcher measures one trial from the outside. The trial waits while a method runs.
type Watcher interface {
	// Starting is called when the trial has its database and its stream, and before any process starts.
	Starting()
	// Stopping is called when the workload is done and the processes still run. The map has no entry for an
	// instance that runs in a container. Stopping is not called if an error has ended the trial.
	Stopping(ctx context.Context, pidByInstance map[faults.Instance]int)
	// Ended is called after the cleanup.
	Ended(Outcome)
}

// WithTarget returns a job that starts the roles of another variant of the same target. The new job uses the same
// servers and the same schema, so the two jobs must not execute trials at the same time.
func (j *Job) WithTarget(variant targets.Target) *Job {
	job, launcher := *j, *j.launcher
	launcher.Target, launcher.LogsDir = variant, launcher.LogsDir+"-variant"
	job.launcher, job.latestLogsDir = &launcher, ""
	return &job
}

// playWatched calls play, and tells the trial's watcher before and after.
func (t *trial) playWatched(ctx context.Context, play func(context.Context) error) error {
	if t.watcher == nil {
		return t.runUnlessGivenUp(ctx, t.drain.IsDeliveryOverdue.Load, play)
	}
	t.watcher.Starting()
	if err := t.runUnlessGivenUp(ctx, t.drain.IsDeliveryOverdue.Load, play); err != nil {
		return err
	}
	pids := map[faults.Instance]int{}
	for _, in := range t.instances.All() {
		running, _ := in.Process(false)
		if local, ok := running.(*proc.Process); ok {
			pids[in.ID] = local.Pid()
		}
	}
	t.watcher.Stopping(ctx, pids)
	return nil
}
