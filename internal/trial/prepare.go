package trial

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// PreparationError says that a side service or the setup has failed. No fault is injected into either, so the trial shows
// nothing about the outbox, and its history must not be judged.
type PreparationError struct{ Err error }

func (e *PreparationError) Error() string { return e.Err.Error() }
func (e *PreparationError) Unwrap() error { return e.Err }

// prepare does everything that comes before the history: it creates the database and the stream, starts the side
// services, restores a state, deploys a connector, runs the setup, and creates the remaining components.
// If the setup fails, out gets the setup's history.
func (j *Job) prepare(ctx context.Context, t *trial, out *Outcome) error {
	t.restoreTime()
	if err := t.createResources(ctx); err != nil {
		return err
	}
	j.used.readOnce(ctx, t)
	if err := j.used.checkNames(t.launcher.Target.Manifest); err != nil {
		return &PreparationError{err}
	}
	if err := t.launcher.StartServices(t.instances, out.LogsDir); err != nil {
		return &PreparationError{err}
	}
	if err := t.restoreState(ctx); err != nil {
		return err
	}
	isRestored := t.options.State != nil
	hasPast := isRestored || len(t.launcher.Target.Setup) > 0 || j.used.mayPublish
	if t.keepsSystem || t.live != nil {
		t.prepareSaving(ctx)
	}
	if t.launcher.Target.Relay.Debezium.IsSet() {
		if err := j.runBeforeHistory(ctx, t, out, phaseDeployment); err != nil {
			return &PreparationError{err}
		}
	}
	if hasPast && !isRestored {
		if err := t.watchSetup(ctx, func() error { return j.runBeforeHistory(ctx, t, out, phaseSetup) }); err != nil {
			return &PreparationError{err}
		}
	}
	if err := t.moveSequences(ctx); err != nil {
		return err
	}
	if err := t.commitLog.Start(ctx); err != nil {
		return err
	}
	// The history is still empty. The time so far must not count as the time that a role needs to start.
	t.recorder.StartTime = t.recorder.Now()
	t.createRemainingComponents(j)
	return j.ignoreEarlierWork(ctx, t, hasPast)
}

// ignoreEarlierWork keeps out of the ledgers what the setup or the state has brought.
func (j *Job) ignoreEarlierWork(ctx context.Context, t *trial, hasPast bool) error {
	if t.options.State != nil {
		t.ledgers.StuckCount = j.used.countStuckInState(ctx, t)
	}
	if t.ledgers.IgnoreEarlierRows(ctx, hasPast); hasPast {
		return t.ledgers.IgnoreEarlierMessages(ctx)
	}
	return nil
}

// earlyPhase is something that the target does before the history begins. Its value names the folder of its logs.
type earlyPhase string

const (
	phaseDeployment earlyPhase = "deployment" // a Debezium connector gets its slot and its first offset
	phaseSetup      earlyPhase = "setup"      // the manifest's setup steps run, and the relay sends the old events of a dump
)

// runBeforeHistory runs a phase in a fault-free trial of its own, on the same database, stream and side services. Its
// processes end before those of the trial itself start. So no fault meets a step, no request of a step is numbered, and a
// scenario can still inject a fault into a role while it starts, or start the relays late.
func (j *Job) runBeforeHistory(ctx context.Context, t *trial, out *Outcome, phase earlyPhase) (err error) {
	logs := filepath.Join(out.LogsDir, string(phase))
	if err := os.MkdirAll(logs, 0o755); err != nil {
		return fmt.Errorf("make a folder for the logs of the %s: %w", phase, err)
	}
	s := &trial{scenario: scenario.Scenario{Replicas: t.scenario.Replicas}, dryRun: t.dryRun, cancel: t.cancel, loginWatcher: t.loginWatcher, db: t.db, stream: t.stream}
	s.system = newSystem(ctx, j.launcher, s)
	if err := s.createComponentsWithoutServers(j); err != nil {
		return err
	}
	s.commitLog.Names = nil // the rows of the setup belong to no order
	s.instances.BorrowServices(t.instances)
	defer func() {
		if err = errors.Join(err, s.instances.Release()); err != nil {
			out.History, out.Observations = s.recorder.History(), s.notes.Observations()
		}
	}()
	s.createRemainingComponents(j)
	s.ledgers.IsBeforeHistory = true
	s.recordHistoryHeader()
	play := s.playSetup
	if phase == phaseDeployment {
		play, s.instances.IsFirstDeployment = s.playDeployment, true
	}
	if err := s.runWithTargetProcesses(ctx, logs, play); err != nil {
		return err
	}
	t.instances.AdoptSetup(s.instances)
	// The broker would keep a partition for a dead member of a consumer group until its session times out.
	if members := s.recorder.Deliveries.GroupMembers(); len(members) > 0 {
		if err := t.stream.RemoveMembers(ctx, members); err != nil {
			return err
		}
	}
	return s.connections.AwaitNoOpenTransactions(ctx)
}

// playDeployment runs the relay until it is ready, and shuts it down.
func (t *trial) playDeployment(ctx context.Context) error {
	if err := t.instances.Start(faults.Relay); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, faults.Relay); err != nil {
		return err
	}
	return t.instances.ShutDown(ctx)
}

// setupNeedsProcesses reports whether a setup step is a request or a command. SQL needs the roles only afterwards, if it may
// have put something into the outbox.
func setupNeedsProcesses(t targets.Target) bool {
	return slices.ContainsFunc(t.Setup, func(s targets.SetupStep) bool { return s.SQL == "" })
}

// playSetup starts the roles, runs the steps, waits until their events are out, and shuts the roles down.
func (t *trial) playSetup(ctx context.Context) error {
	steps := t.launcher.Target.Setup
	if !setupNeedsProcesses(t.launcher.Target) {
		if err := t.instances.RunSetup(ctx, steps, t.db); err != nil {
			return err
		}
		if err := t.ledgers.ReadNow(ctx); err != nil {
			return err
		}
		if pending := t.ledgers.LastSnapshot.PendingCount; pending != nil && *pending == 0 {
			return nil
		}
	}
	t.scheduler.Suspend() // a run may need what the steps create
	for _, role := range []faults.Role{faults.App, faults.Consumer, faults.Relay} {
		if err := t.notes.CollectErrorInDryRun(t.instances.Start(role)); err != nil {
			return err
		}
	}
	for _, role := range faults.Roles() {
		if err := t.notes.CollectErrorInDryRun(t.awaitStartup(ctx, role)); err != nil {
			return err
		}
	}
	if err := t.health.Err(); err != nil {
		return err
	}
	if err := t.instances.RunSetup(ctx, steps, t.db); err != nil {
		return err
	}
	t.scheduler.Resume()
	if err := t.awaitSetupDrained(ctx); err != nil {
		return err
	}
	t.used.learnFrom(t.ledgers.LastSnapshot)
	return t.instances.ShutDown(ctx)
}

// awaitSetupDrained waits until the events that the steps have caused are published and consumed. If they stay in the
// outbox, a dry run goes on, because its order will show the reason.
func (t *trial) awaitSetupDrained(ctx context.Context) error {
	since, step := t.recorder.Elapsed(), outlook.Wait
	err := t.recorder.PollUntil(ctx, func() (bool, error) {
		read := t.ledgers.Refresh
		if step != outlook.Wait {
			read = t.ledgers.ReadNow // the last answer may rest on a reading that was already old
		}
		if err := read(ctx); err != nil {
			return false, err
		}
		before := step
		step = recorder.Ask(t.recorder, func(f *outlook.Fold, now time.Duration) outlook.Step { return f.Pace().StepAfterSetup(since, now) })
		areRelaysIdle := recorder.Ask(t.recorder, func(f *outlook.Fold, now time.Duration) bool {
			return now > since+t.limits.Deadline.Time && f.Pace().AreRelaysIdle(now)
		})
		if (areRelaysIdle || step == outlook.GiveUp) && t.used.takeAsStuck(t.ledgers) {
			step = outlook.Wait
			return false, t.ledgers.ReadNow(ctx)
		}
		return step != outlook.Wait && step == before, t.health.Err()
	})
	if err != nil || step == outlook.Finish || t.dryRun != nil {
		return err
	}
	return t.instances.WithRole(target.PublisherRole(t.launcher.Target))[0].NewError(target.StageSetup,
		fmt.Sprintf("does not publish the events of the setup: the pending query still returns %d", *t.ledgers.LastSnapshot.PendingCount),
		"run outboxtest doctor to check the relay, or make the pending query count only the rows that the relay publishes")
}
