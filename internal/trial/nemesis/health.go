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
	// AwaitingRedelivery is true while a fault stays active only until the broker redelivers a message.
	AwaitingRedelivery atomic.Bool

	rec       *recorder.Recorder
	instances *target.Group
	postpone  func(error) error

	mu            sync.Mutex
	active        map[int]faults.Fault // the faults that have fired and not yet ended, by index
	anyFired      bool
	silentConns   map[faults.Instance]int // dead connections of which the instance is never told
	down          int                     // instances that have exited and await their restart
	lastUnhealthy time.Time
	failure       error
	crashLoop     CrashLoop
}

// CrashLoop describes instances that keep exiting by themselves.
type CrashLoop struct {
	// Longest is the duration of the longest loop so far.
	Longest time.Duration
	// GaveUp says why an instance is no longer restarted. It is empty while all instances are restarted.
	GaveUp string
	// Instance names the instance that is no longer restarted. It is empty if the harness implements that role.
	Instance string
}

// NewHealth returns the health of the instances. Each error passes through postpone before it ends the trial,
// and is ignored if postpone returns nil.
func NewHealth(rec *recorder.Recorder, instances *target.Group, postpone func(error) error) *Health {
	return &Health{
		rec: rec, instances: instances, postpone: postpone,
		active: map[int]faults.Fault{}, silentConns: map[faults.Instance]int{}, lastUnhealthy: rec.Now(),
	}
}

// Status returns when the target was last unhealthy, whether it is healthy now, and [Health.Err]. An instance
// that is still starting makes the target unhealthy. An instance that has missed its readiness timeout does
// not: it counts as an instance that runs and does nothing.
func (h *Health) Status() (lastUnhealthy time.Time, healthy bool, err error) {
	starting := slices.ContainsFunc(h.instances.All(), func(in *target.Instance) bool { return in.Status().Starting })
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lastUnhealthy, len(h.active) == 0 && h.down == 0 && !starting, h.failure
}

// MarkUnhealthy notes that the target was not healthy until now.
func (h *Health) MarkUnhealthy() { h.change(func() {}) }

// change applies a change under the lock, and notes that the target was not healthy until now.
func (h *Health) change(apply func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	apply()
	h.lastUnhealthy = h.rec.Now()
}

// Fail ends the trial with the error, unless it is nil. The first error wins.
func (h *Health) Fail(err error) {
	if err = h.postpone(err); err == nil {
		return
	}
	h.mu.Lock()
	h.failure = cmp.Or(h.failure, err)
	h.mu.Unlock()
	h.rec.AddProblem(err.Error())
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
	return h.anyFired
}

// HasActiveFault reports whether a fault is active on the instance.
func (h *Health) HasActiveFault(id faults.Instance) bool {
	return h.anyActive(func(_ int, f faults.Fault) bool { return f.Instance().Matches(id) })
}

func (h *Health) anyActive(matches func(index int, f faults.Fault) bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for index, f := range h.active {
		if matches(index, f) {
			return true
		}
	}
	return false
}

// SilenceTimeout returns how long the instances of the role may need to detect their silent connections.
// It returns 0 if they have none.
func (h *Health) SilenceTimeout(role faults.Role) (timeout time.Duration) {
	// A pool tries its connections one after another, and 30 seconds is a common timeout for each. A client
	// gets this time at least twice, because 60 seconds is common too, and at most four times.
	const perConnection = 35 * time.Second
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, conns := range h.silentConns {
		if id.Is(role) {
			timeout = max(timeout, time.Duration(min(max(conns, 2), 4))*perConnection)
		}
	}
	return timeout
}

// AwaitReady waits until each instance of the roles is ready or has missed its timeout. Faults may fire
// meanwhile. It does not wait for a relay or a consumer that a hold blocks, because the release of the hold
// may depend on an order. It also returns when an instance is no longer restarted: the drain reports that.
func (h *Health) AwaitReady(ctx context.Context, roles ...faults.Role) error {
	awaited := func(in *target.Instance) bool {
		isHold := func(_ int, f faults.Fault) bool {
			return f.Do.Traits().Ends == faults.AtRelease && f.Instance().Matches(in.ID)
		}
		return !in.Status().StartOver && (in.ID.Is(faults.App) || !h.anyActive(isHold))
	}
	return h.rec.Until(ctx, func() (bool, error) {
		return !slices.ContainsFunc(h.instances.WithRole(roles...), awaited) || h.CrashLoop().GaveUp != "", h.Err()
	})
}
