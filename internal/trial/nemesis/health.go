package nemesis

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// Health says whether the target is healthy: no fault is active, and every instance is running and ready.
// It also holds the error that ends the trial. It is safe for concurrent use.
type Health struct {
	// IsAwaitingRedelivery is true while the harness waits for the broker to redeliver a message before it ends a
	// fault.
	IsAwaitingRedelivery atomic.Bool

	recorder    *recorder.Recorder
	instances   *target.Group
	filterError func(error) error

	mu                        sync.Mutex
	activeFaultByIndex        map[int]faults.Fault // the faults that have fired and not yet ended, by index
	anyFaultFired             bool
	silentConnCountByInstance map[faults.Instance]int // the number of dead connections that the instance believes to be open
	downInstanceCount         int                     // instances that have exited and await their restart
	lastUnhealthyAt           time.Time
	failure                   error
	crashLoop                 CrashLoop
}

// CrashLoop describes instances that keep exiting by themselves.
type CrashLoop struct {
	// LongestDuration is the duration of the longest loop so far.
	LongestDuration time.Duration
	// GiveUpReason is the reason why the harness has stopped restarting an instance. The text is empty if the harness
	// still restarts all instances.
	GiveUpReason string
	// Instance is the name of the instance that is no longer restarted. The name is empty if that instance is a
	// built-in role of the harness.
	Instance string
}

// NewHealth returns a Health that tracks the instances. [Health.Fail] passes each error to the function postpone,
// and ignores the error if that function returns nil.
func NewHealth(rec *recorder.Recorder, instances *target.Group, postpone func(error) error) *Health {
	return &Health{
		recorder: rec, instances: instances, filterError: postpone,
		activeFaultByIndex: map[int]faults.Fault{}, silentConnCountByInstance: map[faults.Instance]int{}, lastUnhealthyAt: rec.Now(),
	}
}

// Status returns when the target was last unhealthy, whether it is healthy now, and [Health.Err]. An instance that
// is still starting makes the target unhealthy. An instance that has missed its readiness timeout counts as
// healthy, although it does no work.
func (h *Health) Status() (lastUnhealthy time.Time, healthy bool, err error) {
	starting := slices.ContainsFunc(h.instances.All(), func(in *target.Instance) bool { return in.Status().IsStarting })
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lastUnhealthyAt, len(h.activeFaultByIndex) == 0 && h.downInstanceCount == 0 && !starting, h.failure
}

// MarkUnhealthy notes that the target was not healthy until now.
func (h *Health) MarkUnhealthy() { h.updateAndMarkUnhealthy(func() {}) }

// updateAndMarkUnhealthy applies a change under the lock, and notes that the target was not healthy until now.
func (h *Health) updateAndMarkUnhealthy(apply func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	apply()
	h.lastUnhealthyAt = h.recorder.Now()
}

// Fail ends the trial with the error, unless the error is nil. If Fail is called several times, the trial reports
// the first error.
func (h *Health) Fail(err error) {
	if err = h.filterError(err); err == nil {
		return
	}
	h.mu.Lock()
	h.failure = cmp.Or(h.failure, err)
	h.mu.Unlock()
	h.recorder.AddProblem(err.Error())
}

// Err returns the error that ends the trial, or nil.
func (h *Health) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.failure
}

// CrashLoop returns what is known about instances that keep exiting.
func (h *Health) CrashLoop() CrashLoop {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.crashLoop
}

// AnyFaultFired reports whether a fault has fired in this trial.
func (h *Health) AnyFaultFired() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.anyFaultFired
}

// HasActiveFault reports whether a fault is active on the instance.
func (h *Health) HasActiveFault(id faults.Instance) bool {
	return h.anyActiveFault(func(_ int, f faults.Fault) bool { return f.Instance().Matches(id) })
}

func (h *Health) anyActiveFault(matches func(index int, f faults.Fault) bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for index, f := range h.activeFaultByIndex {
		if matches(index, f) {
			return true
		}
	}
	return false
}

// DeadConnectionTimeout returns how long the instances of the role may need to notice that a silence fault has broken
// their connections. It returns 0 if they have no such connections.
func (h *Health) DeadConnectionTimeout(role faults.Role) (timeout time.Duration) {
	// A connection pool tries its connections one after another, often with a timeout of 30 seconds for each. The
	// total wait covers at least two such timeouts, because a single timeout of 60 seconds is also common. The
	// total wait covers at most four such timeouts.
	const perConnection = 35 * time.Second
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, conns := range h.silentConnCountByInstance {
		if id.Is(role) {
			timeout = max(timeout, time.Duration(min(max(conns, 2), 4))*perConnection)
		}
	}
	return timeout
}

// AwaitReady waits until each instance of the roles is ready or has missed its readiness timeout. Faults may fire
// during this wait. AwaitReady skips a relay or a consumer that is blocked by a hold fault, because that fault may
// end only after an order is placed. It also returns when the harness stops restarting an instance, which package
// drain reports later.
func (h *Health) AwaitReady(ctx context.Context, roles ...faults.Role) error {
	awaited := func(in *target.Instance) bool {
		isHold := func(_ int, f faults.Fault) bool {
			return f.Do.Traits().Ends == faults.AtRelease && f.Instance().Matches(in.ID)
		}
		return !in.Status().IsStartupOver && (in.ID.Is(faults.App) || !h.anyActiveFault(isHold))
	}
	return h.recorder.PollUntil(ctx, func() (bool, error) {
		return !slices.ContainsFunc(h.instances.WithRole(roles...), awaited) || h.CrashLoop().GiveUpReason != "", h.Err()
	})
}
