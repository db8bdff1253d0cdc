package trial

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// awaitReady waits until the instances of the roles are ready.
func (t *trial) awaitReady(ctx context.Context, roles ...faults.Role) error {
	if t.cannotConnect != nil {
		if err := t.awaitStartup(ctx, roles...); err != nil {
			return err
		}
	}
	if err := t.health.AwaitReady(ctx, roles...); err != nil || !slices.Contains(roles, faults.Consumer) {
		return err
	}
	return t.awaitGuests(ctx)
}

// awaitStartup waits, in a fault-free trial, until each instance of the roles is ready, has missed its readiness
// timeout, or has exited. It returns an error at once if an instance is waiting for a connection that it cannot get.
func (t *trial) awaitStartup(ctx context.Context, roles ...faults.Role) error {
	// Each check reads the whole history. Two checks must agree, so that a role that is about to be ready gets there.
	const checkInterval = time.Second
	checkedAt := t.recorder.Now()
	var suspects []*target.Instance
	return t.recorder.PollUntil(ctx, func() (bool, error) {
		starting := slices.DeleteFunc(slices.Clone(t.instances.WithRole(roles...)), func(in *target.Instance) bool { s := in.Status(); return !s.IsRunning || s.IsStartupOver })
		if len(starting) == 0 {
			return true, nil
		}
		if t.cannotConnect != nil && t.recorder.Now().Sub(checkedAt) >= checkInterval {
			unconnected := slices.DeleteFunc(starting, func(in *target.Instance) bool {
				return !t.cannotConnect(t.recorder.History(), faults.Role(in.ID.Role).Base())
			})
			if i := slices.IndexFunc(unconnected, func(in *target.Instance) bool { return slices.Contains(suspects, in) }); i >= 0 {
				return false, unconnected[i].NewError(target.StageReady, "is not ready, and has no usable connection to a server", "")
			}
			checkedAt, suspects = t.recorder.Now(), unconnected
		}
		return false, t.health.Err()
	})
}
