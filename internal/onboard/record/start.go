package record

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file starts the processes of a recording. Where the tables exist before the app, it does so as a trial does: all at once.

func (o *offer) startAll(ctx context.Context) error {
	r := o.recorder
	startOthers := func(ctx context.Context) error {
		close(o.appStarted)
		if o.watcher.Found.HasCreatedTables && o.watcher.KeepsSchema && len(o.watcher.Target.Schema.Run) == 0 { // the draft will say by app
			if err := o.watcher.Live.TakeTablesAsSchema(ctx); err != nil {
				return err
			}
		}
		return o.startWorkers(ctx)
	}
	if err := o.runSetupFirst(ctx); err != nil {
		return err
	}
	if err := o.launchWorkersEarly(); err != nil {
		return o.blameAppFirst(err)
	}
	if err := o.watcher.StartRoles(ctx, startOthers); err != nil {
		return o.blameAppFirst(err)
	}
	o.noteProcesses()
	o.seen.arePortsKnown.Store(true)
	o.watcher.Live.BeginSchedule()
	tables, err := o.watcher.Live.DB.Tables(ctx)
	if err != nil {
		return err
	}
	r.last.lacksTables = len(tables) == 0 && !r.svc.IsGiven(service.Schema.Key())
	if r.last.lacksTables {
		return o.app.NewError(target.StageOrder, "has no tables", "")
	}
	o.watcher.ForgetMissingTable()
	if err := o.awaitSupply(ctx); err != nil {
		return err
	}
	return o.watcher.Live.RememberStartups(ctx)
}

// hasTablesOfTrials is false if the manifest may come to say that the app creates them.
func (o *offer) hasTablesOfTrials() bool {
	return !o.watcher.KeepsSchema || len(o.watcher.Target.Schema.Run) > 0
}

// runSetupFirst runs a setup that needs no process. The recording then is what each later pass will be.
func (o *offer) runSetupFirst(ctx context.Context) error {
	needsProcess := func(s manifest.SetupStep) bool { return s.SQL == "" }
	if len(o.watcher.Setup) == 0 || !o.hasTablesOfTrials() || slices.ContainsFunc(o.watcher.Setup, needsProcess) {
		return nil
	}
	if err := o.watcher.RunSetup(ctx); err != nil {
		return err
	}
	o.watcher.Setup = nil
	if db, ok := o.watcher.Live.DB.(database.Slotted); ok {
		if slots, err := db.Slots(ctx); err != nil || len(slots) > 0 { // only the setup of a trial puts them into its states
			return err
		}
	}
	o.recorder.last.hasSetUpFirst = true
	return o.recorder.last.observed.ForgetCommits(ctx)
}

// launchWorkersEarly does nothing while init has to see which process opens .env.
func (o *offer) launchWorkersEarly() error {
	if o.recorder.startsAppFirst || !o.hasTablesOfTrials() || len(o.watcher.DotenvPaths) > 0 {
		return nil
	}
	o.workersStartedAt = time.Now()
	return o.watcher.Live.Instances.Start(faults.Relay, faults.Consumer)
}

// blameAppFirst asks for another start if a worker has failed before the app was ready. It may need the app, or lack the same.
func (o *offer) blameAppFirst(err error) error {
	failed, isOfTarget := errors.AsType[*target.TargetError](err)
	isBesideApp := !o.workersStartedAt.IsZero() && !o.hasAppStarted()
	if !isBesideApp || !isOfTarget || history.RoleOf(failed.Instance) == faults.App {
		return err
	}
	o.recorder.startsAppFirst = true
	o.askForRestart("The " + service.FlagName(string(history.ProgramOf(failed.Instance))) + " has ended before the app was ready, so the app starts first.")
	return watch.ErrStopped
}

func (o *offer) hasAppStarted() bool {
	select {
	case <-o.appStarted:
		return true
	default:
		return false
	}
}

// isCallToApp lets a worker's HTTP call wait until the app's port is known.
func (o *offer) isCallToApp(ctx context.Context, a isolate.Attempt) bool {
	if a.Host == "localhost" && a.Role != manifest.RoleRelay && a.Port == o.recorder.portOfClients() {
		o.watcher.Live.Instances.UsePublicPort(a.Port)
		return true
	}
	if faults.Role(a.Role).Base() != faults.Consumer || a.Protocol != isolate.ProtocolHTTP || o.hasAppStarted() {
		return false
	}
	select {
	case <-o.appStarted:
	case <-ctx.Done():
		return false
	}
	return a.Port == o.watcher.Target.App.Port
}
