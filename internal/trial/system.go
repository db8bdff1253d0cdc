package trial

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// system is what one boot starts: the databases, the streams, the proxies and the processes. It is standing while it waits for
// another trial, which puts its own state back under the running processes.
type system struct {
	// ctx lasts as long as the processes.
	ctx    context.Context
	cancel context.CancelCauseFunc
	// launcher is that of the boot.
	launcher *target.Launcher
	// trial is the latest one. It goes on recording until the next one begins.
	trial      atomic.Pointer[trial]
	logsDir    string
	isOnClock  bool
	isOfRoutes bool
	stateSaver stateSaver

	// The other fields matter only if the system is kept.

	// isRunning is true if a trial has left the processes alive.
	isRunning         bool
	trialCount        int
	past              Past
	startupByInstance map[faults.Instance]startup
	// stateAfterStartup is what the trials of orders begin from.
	stateAfterStartup *State
	// hasStartupStoredNothing means that this state has no commit of the processes, and no keys or files at all.
	hasStartupStoredNothing bool
	logEndByServer          map[faults.Server]uint64
	untouchedDB             database.Database
	// hasLastingReads is true once a process has been seen to keep a transaction open while it is idle.
	hasLastingReads bool
}

// newSystem returns a system that has no resources yet, and lasts no longer than the context.
func newSystem(ctx context.Context, l *target.Launcher, t *trial) *system {
	s := &system{
		launcher: l, isOnClock: t.isOnClock, isOfRoutes: t.isOfRoutes(),
		startupByInstance: map[faults.Instance]startup{}, logEndByServer: map[faults.Server]uint64{},
	}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	s.trial.Store(t)
	return s
}

// Fail implements [target.Health].
func (s *system) Fail(err error) { s.trial.Load().health.Fail(err) }

// connectGroup makes the instances report to whichever trial is the latest.
func (s *system) connectGroup(g *target.Group, starts *StartMonitor) {
	g.Health = s
	g.OnMockRejection = func(server faults.Server, topic string, body []byte) {
		s.trial.Load().recorder.ObserveRejection(server, topic, body)
	}
	g.OnServiceExit = func(err error) { s.trial.Load().cancel(err) }
	g.CountChanges = func() int { return s.trial.Load().countChanges() }
	g.OnLaunch = func(id faults.Instance, pid int) { starts.observeLaunch(s.trial.Load(), id, pid) }
	g.LastStartProgress = func(id faults.Instance) time.Duration {
		return recorder.Ask(s.trial.Load().recorder, func(f *outlook.Fold, _ time.Duration) time.Duration { return f.Pace().LastStartProgress(id) })
	}
	g.RecordEvent = func(e properties.Event) {
		t := s.trial.Load()
		t.recorder.Add(e)
		starts.observeProcess(t, e.Process)
	}
}

var errNoRest = errors.New("its connections do not come to rest")

// suspend stops all traffic at a moment when no request is open. The caller must resume the proxies, unless there is an error.
func (s *system) suspend(ctx context.Context) error {
	const attempts, looks, interval = 20, 25, 2 * time.Millisecond
	board := s.trial.Load().proxyBoard
	for attempt := range attempts {
		s.hasLastingReads = s.hasLastingReads || attempt >= attempts/4
		board.Suspend(s.hasLastingReads)
		for range looks {
			if board.IsAtRest() {
				return nil
			}
			time.Sleep(interval)
		}
		board.Resume() // a transaction may be waiting for a connection that is at rest
		if err := wait.Sleep(ctx, looks*interval); err != nil {
			return err
		}
	}
	return errNoRest
}

// end kills what still runs, and removes all that the boot has created but the logs.
func (s *system) end() (err error) {
	t, ctx := s.trial.Load(), context.WithoutCancel(s.ctx)
	defer s.cancel(nil)
	if s.isRunning {
		t.instances.HasFaults.Store(true) // no trial is left to blame for what the kills show
		err, s.isRunning = t.instances.Stop(), false
	}
	if s.untouchedDB != nil {
		err = errors.Join(err, s.untouchedDB.Drop(ctx))
	}
	if t.instances != nil {
		err = errors.Join(err, t.dropResources(ctx), t.instances.Release(), s.launcher.Files.RemoveDataFolder())
	}
	if s.isOnClock {
		err, s.launcher.Clock = errors.Join(err, s.launcher.Stack.Clock.Reset()), nil
	}
	return err
}
