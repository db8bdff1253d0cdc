package nemesis

import (
	"cmp"
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// These durations are part of the fault. No verdict depends on them.
const (
	// minBackendLingerTime is the minimum time for which the backends of a killed process stay open after the
	// process is restarted.
	minBackendLingerTime = 250 * time.Millisecond
	// backendLingerAfterRedelivery is how long the backends of a killed consumer stay open after the consumer has
	// received its event again. The value is chosen to exceed a lock timeout of one second.
	backendLingerAfterRedelivery = 1500 * time.Millisecond
)

func (n *Nemesis) recoveryTimeouts() outlook.RecoveryTimeouts {
	return recorder.Ask(n.Recorder, func(f *outlook.Fold, _ time.Duration) outlook.RecoveryTimeouts { return f.Pace().RecoveryTimeouts() })
}

// awaitActivity waits until a relay has polled or worked, or a consumer has acknowledged a message, after the time since.
func (n *Nemesis) awaitActivity(ctx context.Context, in *target.Instance, since time.Duration) {
	n.awaitCondition(ctx, n.recoveryTimeouts().Activity, func() bool {
		return recorder.Ask(n.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.Pace().LastActiveAt(in.ID) > since })
	})
}

// closeLingeringBackends closes the PostgreSQL backends that stayed open after their client was killed. The method
// first waits, so that the locks of those backends can block the restarted process. For a relay, the wait lasts
// until the relay has resumed its work and has seen the first order placed after the kill, if any. The relay could
// wrongly publish that order's event before the events in the locked rows.
func (n *Nemesis) closeLingeringBackends(ctx context.Context, f wire.FiredFault, in *target.Instance, stepsBegun int) {
	hasResumed := func() bool {
		return recorder.Ask(n.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.Pace().HasResumed(in.ID) })
	}
	begin, linger := n.Recorder.Now(), minBackendLingerTime
	if !in.ID.Is(n.PublisherRole) {
		// For an app or a consumer, the harness can only see that the process has started. The old backends may
		// even block the start, so the wait has a timeout.
		firstStartup, _ := n.startupStatus(in)
		n.awaitCondition(ctx, outlook.TimeForRestart(firstStartup), func() bool {
			_, done := n.startupStatus(in)
			return done
		})
		if in.Runs(faults.Consumer) && n.awaitRedelivery(ctx, f) {
			linger = backendLingerAfterRedelivery
		}
		begin = n.Recorder.Now()
	} else if timeouts := n.recoveryTimeouts(); n.awaitCondition(ctx, timeouts.Resume, hasResumed) {
		begin = n.Recorder.Now()
		n.awaitCondition(ctx, timeouts.NextOrder, func() bool { return n.WorkloadProgress.FinishedStepAfter(stepsBegun) })
		n.awaitActivity(ctx, in, n.WorkloadProgress.LastStepEnd())
	}
	n.runAfterDelay(ctx, max(0, linger-n.Recorder.Now().Sub(begin)), func() {
		n.Board.CloseLingeringConns(f.Instance)
		n.recordFaultEnd(f, history.FaultHealed, "")
	})
}

// awaitRedelivery waits until a consumer again receives an event that was delivered before the fault. The consumer
// needs the locks of its old backends only when it handles that event. During this wait, package drain may force
// the redelivery.
func (n *Nemesis) awaitRedelivery(ctx context.Context, f wire.FiredFault) bool {
	firstDelivery, _ := history.RedeliveredAfterFault(n.Recorder.History(), f.FaultIndex)
	n.Health.IsAwaitingRedelivery.Store(true)
	defer n.Health.IsAwaitingRedelivery.Store(false)
	return n.awaitCondition(ctx, n.Limits.TimeForRedelivery(firstDelivery), func() bool {
		_, redelivered := history.RedeliveredAfterFault(n.Recorder.History(), f.FaultIndex)
		return redelivered
	})
}

// startupStatus returns how long the instance's first startup took, and whether its current startup is done. A startup
// ends when the instance is ready. If the instance has no readiness rule, a startup ends at the first connection
// to a server.
func (n *Nemesis) startupStatus(in *target.Instance) (first time.Duration, done bool) {
	for _, life := range history.NewView(n.Recorder.History()).ProcessRuns {
		if life.Instance != in.ID.String() {
			continue
		}
		end := life.Connected
		if in.HasReadyRule() {
			end = life.Ready
		}
		if done = end != nil; done {
			first = cmp.Or(first, end.At-life.Started.At)
		}
	}
	return first, done
}
