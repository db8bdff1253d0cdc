package nemesis

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/uptime"
)

// Health says which faults are active, and whether an instance keeps exiting.
// It also holds the error that ends the trial. It is safe for concurrent use.
type Health struct {
	// IsAwaitingRedelivery is true while the harness waits for the broker to redeliver a message before it ends a
	// fault.
	IsAwaitingRedelivery atomic.Bool
	// Uptime knows which servers a fault has taken down.
	Uptime *uptime.Servers

	recorder    *recorder.Recorder
	instances   *target.Group
	filterError func(error) error

	mu                    sync.Mutex
	activeFaultByIndex    map[int]faults.Fault // the faults that have fired and not yet ended, by index
	anyFaultFired         bool
	toleratesTargetErrors bool
	failure               error
	crashLoop             CrashLoop
}

// CrashLoop describes instances that keep exiting by themselves.
type CrashLoop struct {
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
		recorder: rec, instances: instances, filterError: postpone, Uptime: &uptime.Servers{},
		activeFaultByIndex: map[int]faults.Fault{},
	}
}

// TolerateTargetErrors makes the trial go on after the target's own errors, and restart every process that exits. A
// probe calls this method, because an error that the probe provokes must not hide the violation that led to it.
func (h *Health) TolerateTargetErrors() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.toleratesTargetErrors = true
}

// ToleratesTargetErrors reports whether [Health.TolerateTargetErrors] has been called.
func (h *Health) ToleratesTargetErrors() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.toleratesTargetErrors
}

// Fail ends the trial with the error, unless the error is nil. If Fail is called several times, the trial reports
// the first error.
func (h *Health) Fail(err error) {
	if _, isTargets := errors.AsType[*target.TargetError](err); isTargets && h.ToleratesTargetErrors() {
		return
	}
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

// HasActiveFault reports whether a fault is active on the instance, or interrupts one of its servers.
func (h *Health) HasActiveFault(id faults.Instance) bool {
	return h.anyActiveFault(func(_ int, f faults.Fault) bool {
		if traits := f.Do.Traits(); traits.ActsOn == faults.AServer {
			return traits.InterruptsServer
		}
		return f.Instance().Matches(id)
	})
}

// IsInOutage reports whether a link of the instance is cut, and will come back by itself.
func (h *Health) IsInOutage(id faults.Instance) bool {
	return h.anyActiveFault(func(_ int, f faults.Fault) bool {
		hasOwnEnd := f.Lasts.AwaitsRetries() || f.For > 0
		return f.Do == faults.Cut && hasOwnEnd && f.Instance().Matches(id)
	})
}

// HasFaultForWorkload reports whether a fault is active that lasts until the segment's last order has ended.
func (h *Health) HasFaultForWorkload() bool {
	return h.anyActiveFault(func(_ int, f faults.Fault) bool { return f.Lasts == faults.TheWorkload })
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

// AwaitReady waits until each instance of the roles is ready or has missed its readiness timeout. Faults may fire
// during this wait. AwaitReady skips a relay or a consumer that is blocked by a fault that may end only after an
// order is placed, such as a hold. It also returns when the harness stops restarting an instance, which package
// drain reports later.
func (h *Health) AwaitReady(ctx context.Context, roles ...faults.Role) error {
	awaited := func(in *target.Instance) bool {
		needsOrders := func(_ int, f faults.Fault) bool {
			return f.Do.Traits().Ends == faults.AtRelease && f.Instance().Matches(in.ID) || f.Lasts == faults.TheWorkload
		}
		return !in.Status().IsStartupOver && (in.ID.Is(faults.App) || !h.anyActiveFault(needsOrders))
	}
	return h.recorder.PollUntil(ctx, func() (bool, error) {
		return !slices.ContainsFunc(h.instances.WithRole(roles...), awaited) || h.CrashLoop().GiveUpReason != "", h.Err()
	})
}

// IsUndisturbed reports whether every fault has ended, and the harness has given up on no instance.
func (h *Health) IsUndisturbed() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.activeFaultByIndex) == 0 && h.failure == nil && h.crashLoop.GiveUpReason == ""
}
