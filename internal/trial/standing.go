package trial

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// This file decides whether a trial can run in the job's standing system, and whether it leaves one.

// SystemUse says what a trial does with its job's standing system.
type SystemUse int

// These constants are the values of [SystemUse].
const (
	BootAndEnd  SystemUse = iota // the trial boots, and ends all that it has started
	BootAndKeep                  // the trial boots, and leaves the system standing if it can
	ReuseSystem                  // the trial also runs in the standing system if it can
)

// OnBoot returns the use for a trial that needs new processes.
func (u SystemUse) OnBoot() SystemUse { return min(u, BootAndKeep) }

// standing holds the system that waits for a job's next trial. The copies of a job share it.
type standing struct {
	system *system
	// failureCount is how many systems in a row could not be rewound even once.
	failureCount int
}

// maxRewindFailures keeps a target whose state cannot be put back from paying for the attempts.
const maxRewindFailures = 3

// EndSystem ends the processes that the last trial has left running, if it has. Nothing else may use the job's servers before that.
func (j *Job) EndSystem() error {
	s := j.standing.system
	if j.standing.system = nil; s == nil {
		return nil
	}
	return s.end()
}

func (t *trial) isOfRoutes() bool { return t.route != nil || t.live != nil }

func (t *trial) canShareSystem(j *Job) bool {
	if t.options.System == BootAndEnd || j.standing.failureCount >= maxRewindFailures {
		return false
	}
	isMeasured := t.options.Origins != nil || t.watcher != nil
	return !isMeasured && CanShareSystem(j.launcher.Target, t.scenario)
}

// CanShareSystem is false for a scenario that changes its servers, or needs them set up in a way of its own.
func CanShareSystem(m targets.Target, s scenario.Scenario) bool {
	hasOwnSetup := !hasPlainSetup(s) || s.Watch != "" || len(s.PoisonOrders()) > 0
	actsOnServer := slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Do.Traits().ActsOn == faults.AServer })
	return !slices.Contains([]bool{hasOwnSetup, m.Relay.Debezium.IsSet(), actsOnServer}, true)
}

// takeSystem returns the standing system, suspended and with the trial's state. Otherwise it ends that system, and returns nil.
func (j *Job) takeSystem(ctx context.Context, t *trial) (*system, error) {
	s := j.standing.system
	mayReuse := t.keepsSystem && t.options.System == ReuseSystem && !t.options.IsUrgent
	if s == nil || !mayReuse || !s.fits(j.launcher, t) {
		return nil, j.EndSystem()
	}
	state := cmp.Or(t.options.State, s.stateAfterStartup)
	if err := s.rewind(ctx, j.launcher, t, state); err != nil {
		j.launcher.Log.Debug("the standing system is booted anew", "why", err)
		j.standing.failureCount++
		return nil, cmp.Or(j.EndSystem(), ctx.Err())
	}
	t.options.State, j.standing.system, j.standing.failureCount = state, nil, 0
	return s, nil
}

func (s *system) fits(l *target.Launcher, t *trial) bool {
	if limit := t.options.TrialsPerBoot; limit > 0 && s.trialCount >= limit {
		return false
	}
	g := s.trial.Load().instances
	if s.isOnClock != t.isOnClock || s.isOfRoutes != t.isOfRoutes() || s.ctx.Err() != nil {
		return false
	}
	if g.ServiceError() != nil || !g.HasRoomFor(target.InstanceCountByRole(l.Target, t.scenario)) {
		return false
	}
	if t.options.State != nil {
		return true
	}
	needsBoot := func(in *target.Instance) bool {
		return t.isAimedAtStartup(in.ID, s.startupByInstance[in.ID]) && !s.isRestartLikeFirstStart(in.ID)
	}
	return s.stateAfterStartup != nil && !slices.ContainsFunc(g.All(), needsBoot)
}

// isRestartLikeFirstStart is false if the instance may find what an earlier start has stored, because the state of orders includes that.
func (s *system) isRestartLikeFirstStart(id faults.Instance) bool {
	known, isKnown := s.startupByInstance[faults.Role(id.Role).Instance(0)]
	mayLeaveTrace := func(e history.Event) bool {
		return e.Wire != nil && !label.Of(e.Wire.Label).LeavesNoTrace()
	}
	return isKnown && s.hasStartupStoredNothing && !slices.ContainsFunc(known.events, mayLeaveTrace)
}

// mustStartAnew reports whether the trial cannot take over the instance's process.
func (s *system) mustStartAnew(t *trial, id faults.Instance) bool {
	if t.options.NewApp && id.Is(faults.App) {
		return true
	}
	known, isKnown := s.startupByInstance[id]
	return t.live == nil && (!isKnown || t.isAimedAtStartup(id, known))
}

func (t *trial) isAimedAtStartup(id faults.Instance, of startup) bool {
	return IsAimedAtStartup(t.scenario, id, of.counts.HasPassed)
}

// IsAimedAtStartup reports whether the scenario needs the instance to start. The function says which points its startup passes.
func IsAimedAtStartup(s scenario.Scenario, id faults.Instance, isInStartup func(faults.Point) bool) bool {
	if s.Pace == scenario.Batch && id.Is(faults.Relay) {
		return true
	}
	for _, f := range s.Faults {
		points := slices.Clone(f.Drop)
		for _, p := range []*faults.Point{f.At, f.Until} {
			if p != nil {
				points = append(points, *p)
			}
		}
		if slices.ContainsFunc(points, isInStartup) {
			return true
		}
	}
	return false
}

// joinSystem is [Job.prepare] for a system that [Job.takeSystem] has returned.
func (j *Job) joinSystem(ctx context.Context, t *trial) error {
	const timeout = 10 * time.Second // the log begins only when no transaction has a lock on a row
	s, last := t.system, t.system.trial.Load()
	t.db, t.stream, t.commitLog.DB = last.db, last.stream, last.db
	t.launcher.UseServersOf(s.launcher)
	t.instances.UseSetupValues(t.options.State.setupValues)
	t.recorder.ShiftWallClock(t.launcher.Clock.Ahead())
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := t.commitLog.Start(limited); err != nil {
		return err
	}
	t.recorder.StartTime = t.recorder.Now()
	t.createRemainingComponents(j)
	t.ledgers.BeginLogsAfter(s.logEndByServer)
	return j.ignoreEarlierWork(ctx, t, true)
}

// suspendForNextTrial reports whether the processes may go on running. They are then suspended, so that the ledgers stand still.
func (t *trial) suspendForNextTrial(ctx context.Context) bool {
	isDone := t.live != nil || t.isAtRest
	if !t.keepsSystem || !isDone || t.system.stateSaver.err != nil {
		return false
	}
	if t.scheduler.HasUnfinishedRun() { // it would go on into the next trial
		return false
	}
	if !t.health.IsUndisturbed() || t.instances.HasOpenCall() || !t.proxyBoard.CanRenew() {
		return false
	}
	return t.workload.HasEnded(ctx) && t.system.suspend(ctx) == nil
}
