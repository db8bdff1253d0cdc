package nemesis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// These durations are part of the fault.
const (
	// minCleanupTime is how long a fault goes on after time has passed, so that the periodic jobs of the running roles see
	// the aged rows. maxCleanupTime is how long the downtime of a publisher waits for a cleanup that is known to exist.
	minCleanupTime, maxCleanupTime = 6 * time.Second, 65 * time.Second
	// realPartOfLongOutage is how much of an outage with an elapse passes in real time. The roles run meanwhile, and no
	// elapse can count up their attempts or end their timers.
	realPartOfLongOutage = time.Minute
	// lockPatience is how long an elapse waits for the target's open transactions. It outlasts a usual timeout of a publish.
	lockPatience = 35 * time.Second
	// lockPatienceAtPoint is how long an elapse holds back the message of its point while it waits for them.
	lockPatienceAtPoint = time.Second
)

// timekeeper waits out the downtimes of a trial's faults, and lets time pass in the database.
type timekeeper struct {
	nemesis *Nemesis
	// elapsesAfterWorkload counts the elapses that have yet to happen during a fault that lasts for the workload.
	elapsesAfterWorkload atomic.Int32
}

// afterDowntime calls end in a goroutine when the fault's downtime is over, unless the trial ends first.
func (k *timekeeper) afterDowntime(ctx context.Context, f wire.FiredFault, end func()) {
	k.nemesis.backgroundTasks.Go(func() {
		if k.awaitDowntime(ctx, f) == nil {
			end()
		}
	})
}

// awaitDowntime waits for as long as the fault lasts, and then carries out the elapse that happens during the fault. If
// the fault has taken PostgreSQL down, the caller has to do that with [timekeeper.elapseAfterRestart].
func (k *timekeeper) awaitDowntime(ctx context.Context, f wire.FiredFault) error {
	n := k.nemesis
	if n.IsAlarmAwaited != nil && f.Fault.Lasts == faults.TheWorkload {
		return n.pollUntil(ctx, func() (bool, error) { return n.WorkloadProgress.HasEnded() && !n.IsAlarmAwaited(), nil })
	}
	elapse, hasElapse := n.Board.ElapseDuring(f.FaultIndex)
	hasElapse = hasElapse && f.Fault.Server != faults.Postgres
	if hasElapse && f.Fault.Lasts == faults.TheWorkload {
		k.elapsesAfterWorkload.Add(1)
		defer k.elapsesAfterWorkload.Add(-1)
	}
	if err := n.sleep(ctx, leastDowntime(f.Fault, elapse.Fault.Elapse)); err != nil {
		return err
	}
	if f.Fault.Lasts.AwaitsRetries() {
		if err := k.awaitOutage(ctx, f.Fault.Lasts); err != nil {
			return err
		}
	}
	if f.Fault.Lasts == faults.TheWorkload {
		// Several such faults make up one outage, so none of them ends before the time has passed.
		waitsForOthers := !hasElapse && f.Fault.Server != faults.Postgres
		if err := n.Recorder.PollUntil(ctx, func() (bool, error) {
			return n.WorkloadProgress.HasEnded() && (!waitsForOthers || k.elapsesAfterWorkload.Load() == 0), nil
		}); err != nil {
			return err
		}
	}
	if hasElapse && k.settleElapse(ctx, elapse, k.passTimeOnClockOrInRows(ctx, elapse)) {
		k.awaitCleanups(ctx, f)
	}
	return ctx.Err()
}

func (k *timekeeper) awaitOutage(ctx context.Context, span faults.Span) error {
	rec := k.nemesis.Recorder
	begin := rec.Elapsed()
	return k.nemesis.pollUntil(ctx, func() (bool, error) {
		return recorder.Ask(rec, func(f *outlook.Fold, now time.Duration) bool { return now-begin >= f.Pace().OutageLength(span, now) }), nil
	})
}

// leastDowntime returns how long a fault lasts, however fast the orders are. The parameter elapse is the time that
// passes in the database during the fault, or 0.
func leastDowntime(f faults.Fault, elapse time.Duration) time.Duration {
	switch {
	case f.Lasts != faults.TheWorkload:
		return f.For
	case f.Do.OnProcess():
		return lateRestartDelay
	}
	return max(faults.MinOutageForWorkload, min(elapse, realPartOfLongOutage))
}

// elapseAfterRestart carries out the elapse that happens during a restart of PostgreSQL. The server must be back, while
// the proxies still hold the clients' requests.
func (k *timekeeper) elapseAfterRestart(ctx context.Context, f wire.FiredFault) {
	if elapse, exists := k.nemesis.Board.ElapseDuring(f.FaultIndex); exists && f.Fault.Server == faults.Postgres {
		unmoved, err := k.nemesis.PassTime(ctx, elapse.Fault.Elapse, lockPatience)
		k.settleElapse(ctx, elapse, elapseResult{unmoved: unmoved, err: err})
	}
}

// elapseAtPoint carries out an elapse that has a point of its own. The client of that point may have a transaction open
// that cannot end while the proxy holds its message. The time then passes right after that transaction.
func (k *timekeeper) elapseAtPoint(ctx context.Context, f wire.FiredFault) {
	result := k.passTime(ctx, f, lockPatienceAtPoint)
	k.nemesis.Board.Heal(f.FaultIndex)
	if errors.Is(result.err, database.ErrTablesLocked) {
		result = k.passTime(ctx, f, lockPatience)
	}
	k.settleElapse(ctx, f, result)
	k.nemesis.recordEndOfActiveFault(f, result.healed())
}

// elapseResult is what [Config.PassTime] has returned.
type elapseResult struct {
	unmoved   []string
	err       error
	isOnClock bool
}

func (r elapseResult) healed() properties.Fault {
	return properties.Fault{What: history.FaultHealed, Unmoved: strings.Join(r.unmoved, ", "), OnClock: r.isOnClock}
}

// passTimeOnClockOrInRows is for an elapse during which the proxies keep no client waiting. Such a client would time out.
func (k *timekeeper) passTimeOnClockOrInRows(ctx context.Context, elapse wire.FiredFault) elapseResult {
	if s := k.nemesis.Skipper; s.CanElapse(ctx, elapse.Fault.Elapse) {
		return elapseResult{err: s.Pass(ctx, elapse.Fault.Elapse, nil), isOnClock: true}
	}
	return k.passTime(ctx, elapse, lockPatience)
}

func (k *timekeeper) passTime(ctx context.Context, elapse wire.FiredFault, patience time.Duration) (r elapseResult) {
	r.err = k.nemesis.Health.Uptime.Use(ctx, func(ctx context.Context) (err error) {
		r.unmoved, err = k.nemesis.PassTime(ctx, elapse.Fault.Elapse, patience)
		return err
	}, faults.Postgres)
	return r
}

// settleElapse records the result of an elapse, and reports whether the time has passed.
func (k *timekeeper) settleElapse(ctx context.Context, elapse wire.FiredFault, result elapseResult) (hasPassed bool) {
	n, err := k.nemesis, result.err
	switch isImpossible := errors.Is(err, database.ErrTimeIsFixed); {
	case isImpossible, errors.Is(err, database.ErrTablesLocked):
		n.Board.MarkNotFired(elapse.FaultIndex, err.Error(), isImpossible)
	case err != nil && ctx.Err() == nil:
		n.Health.Fail(fmt.Errorf("%s: %w", elapse.Fault.Action(), err))
	case err == nil && elapse.Fault.IsDuringPrevious():
		n.recordFaultEvent(elapse, properties.Fault{What: history.FaultFired, OnClock: result.isOnClock})
		n.recordFaultEvent(elapse, result.healed())
		n.Board.MarkElapsed(elapse.FaultIndex)
	}
	return err == nil
}

// awaitCleanups gives the periodic jobs of the running roles time to see that the rows have aged. While a publisher is
// down, it also waits for each DELETE of another role that has found nothing so far, because that is how a cleanup looks.
func (k *timekeeper) awaitCleanups(ctx context.Context, f wire.FiredFault) {
	n := k.nemesis
	events := n.Recorder.History()
	due := map[cleanup]bool{}
	for _, e := range events {
		if c, isDelete := cleanupOf(e); isDelete && label.Of(e.Wire.Label).IsIdle() && history.RoleOf(c.link) != n.PublisherRole {
			due[c] = true
		}
	}
	if n.sleep(ctx, minCleanupTime) != nil || !f.Fault.Do.OnProcess() || !f.Instance.Is(n.PublisherRole) {
		return
	}
	n.awaitCondition(ctx, maxCleanupTime-minCleanupTime, func() bool {
		seen := len(events)
		events = n.Recorder.History()
		for _, e := range events[seen:] {
			if c, isDelete := cleanupOf(e); isDelete {
				delete(due, c)
			}
		}
		return len(due) == 0
	})
}

// cleanup identifies a DELETE statement of one instance.
type cleanup struct {
	link string
	sql  uint32
}

// cleanupOf returns the statement that an event answers, if that is a DELETE.
func cleanupOf(e properties.Event) (c cleanup, isDelete bool) {
	if w := e.Wire; w != nil && w.What == history.WireReply && history.ServerOf(w.Link) == faults.Postgres && label.KindOf(w.Label) == label.KindDelete {
		return cleanup{w.Link, w.SQL}, true
	}
	return cleanup{}, false
}
