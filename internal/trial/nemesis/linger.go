package nemesis

import (
	"cmp"
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// These durations only affect the timing of the trial. No verdict depends on them.
const (
	// minBackendLingerTime is the minimum time for which the backends of a killed process stay open after the
	// process is restarted.
	minBackendLingerTime = 250 * time.Millisecond
	// backendLingerAfterRedelivery is how long the backends of a killed consumer stay open after the consumer has
	// received its event again. The value is chosen to exceed a lock timeout of one second.
	backendLingerAfterRedelivery = 1500 * time.Millisecond
	// resumeWorkTimeout limits the wait for a restarted relay to poll or work. The relay may be blocked by a lock
	// that its old backends hold.
	resumeWorkTimeout = time.Second
	// nextOrderTimeout limits the wait for the next order, or for a redelivery.
	nextOrderTimeout = 3 * time.Second
	// startupTimeFactor is multiplied by the target's measured startup time, and the product is added to the timeouts
	// above. The extra time is for busy machines and large programs, where everything takes longer.
	startupTimeFactor = 3
)

func (n *Nemesis) extraTimeForSlowMachine() time.Duration {
	return startupTimeFactor * n.Recorder.Activity.RelayStats().TimeToFirstReply
}

// closeLingeringBackends closes the PostgreSQL backends that stayed open after their client was killed. The method
// first waits, so that the locks of those backends can block the restarted process. For a relay, the wait lasts
// until the relay has resumed its work and has seen the first order placed after the kill, if any. The relay could
// wrongly publish that order's event before the events in the locked rows.
func (n *Nemesis) closeLingeringBackends(ctx context.Context, f wire.FiredFault, in *target.Instance, stepsBegun int) {
	activity := n.Recorder.Activity
	begin, linger := n.Recorder.Now(), minBackendLingerTime
	if !in.ID.Is(n.PublisherRole) {
		// For an app or a consumer, the harness can only see that the process has started. The old backends may
		// even block the start, so the wait has a timeout.
		firstStartup, _ := n.startupStatus(in)
		n.awaitCondition(ctx, startupTimeFactor*firstStartup, func() bool {
			_, done := n.startupStatus(in)
			return done
		})
		if in.ID.Is(faults.Consumer) && n.awaitRedelivery(ctx, f) {
			linger = backendLingerAfterRedelivery
		}
		begin = n.Recorder.Now()
	} else if margin := n.extraTimeForSlowMachine(); n.awaitCondition(ctx, resumeWorkTimeout+margin, func() bool { return activity.OfInstance(in.ID).HasResumed() }) {
		begin = n.Recorder.Now()
		n.awaitCondition(ctx, nextOrderTimeout+margin, func() bool { return n.WorkloadProgress.FinishedStepAfter(stepsBegun) })
		placed := n.WorkloadProgress.LastStepEnd()
		n.awaitCondition(ctx, max(resumeWorkTimeout, n.Policy.DeliveryDeadline.Time)+margin, func() bool { return activity.OfInstance(in.ID).LastActiveAt.After(placed) })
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
	timeout := nextOrderTimeout + startupTimeFactor*firstDelivery
	if n.Policy.UseFullAckTimeout {
		timeout += history.MaxRedeliveryWait
	}
	n.Health.IsAwaitingRedelivery.Store(true)
	defer n.Health.IsAwaitingRedelivery.Store(false)
	return n.awaitCondition(ctx, timeout, func() bool {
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
