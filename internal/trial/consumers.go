package trial

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// appliedQueries returns the queries for the consumers' effects, each with the database that it reads.
func (t *trial) appliedQueries() (list []*ledger.AppliedQuery) {
	if t.launcher.Target.HasBuiltinConsumer() {
		return []*ledger.AppliedQuery{{SQL: t.launcher.Engine().ConsumerEffectsQuery, DB: t.db}}
	}
	for _, c := range manifest.ConsumersOf(t.launcher.Target.Manifest) {
		if c.Applied != "" {
			others := slices.DeleteFunc(target.JudgedConsumers(t.launcher.Target), func(name string) bool { return slices.Contains(c.Names, name) })
			list = append(list, &ledger.AppliedQuery{SQL: c.Applied, DB: database.Of(t.db, c.Key), Program: faults.Role(c.Key), NamesOfOthers: others})
		}
	}
	return list
}

// footprints returns the consumers that have the key effects.
func (t *trial) footprints() (list []*ledger.ConsumerFootprint) {
	for _, c := range manifest.ConsumersOf(t.launcher.Target.Manifest) {
		if f := manifest.FootprintOf(c.Consumer); len(f) > 0 {
			list = append(list, &ledger.ConsumerFootprint{Program: faults.Role(c.Key), Name: c.Names[0], DB: database.Of(t.db, c.Key), Footprint: f})
		}
	}
	return list
}

// stateQueries returns the manifest's state queries with the databases that they read.
func (t *trial) stateQueries() (list []ledger.StateQueries) {
	m := t.launcher.Target.Manifest
	if m.State != nil && m.Handlers != nil {
		return []ledger.StateQueries{{State: *m.State, ExpectedIn: t.db, ActualIn: t.db}}
	}
	for _, c := range manifest.ConsumersOf(m) {
		if c.State == nil {
			continue
		}
		queries := ledger.StateQueries{State: *c.State, ExpectedIn: t.db, ActualIn: database.Of(t.db, c.Key)}
		if len(m.Consumers) > 0 {
			queries.Program = faults.Role(c.Key)
		}
		list = append(list, queries)
	}
	return list
}

// writeRolesToHeader says who takes part in the trial. All consumer programs count as one role there.
func (t *trial) writeRolesToHeader(head *history.Trial) {
	l := t.launcher
	for _, role := range target.TestedRoles(l.Target) {
		head.Roles = slices.Compact(append(head.Roles, string(faults.Role(role).Base())))
	}
	if head.Guests = t.recorder.Guests; len(head.Guests) > 0 {
		head.Roles = slices.Compact(append(head.Roles, string(faults.Consumer)))
	}
	for _, role := range target.PooledRoles(l.Target, t.scenario) {
		head.Pooled = slices.Compact(append(head.Pooled, role.Base()))
	}
	head.EventsByConsumer = manifest.EventsByConsumer(l.Target.Manifest)
	head.Footprints = map[string]string{}
	for _, c := range t.ledgers.Footprints {
		head.Footprints[c.Name] = c.Footprint.String()
	}
	if len(l.Target.Consumers) > 0 {
		head.Programs = map[faults.Role][]string{}
		for _, c := range manifest.ConsumersOf(l.Target.Manifest) {
			head.Programs[faults.Role(c.Key)] = append([]string{}, c.Names...) // JSON has a list here, never null
		}
	}
	if len(t.ledgers.State) > 0 && l.Target.Handlers != nil {
		head.StateKeeper = target.PublisherRole(l.Target)
	} else if len(t.ledgers.State) > 0 {
		head.StateKeeper = faults.Consumer
	}
}

// createSchemasByConsumers runs the target until its consumers are ready, and keeps as templates the databases in which they
// have created their tables. The other roles run too, because a consumer may wait for the app, or for a stream that the
// relay creates. What they write is dropped.
func (j *Job) createSchemasByConsumers(ctx context.Context) (err error) {
	creators := slices.DeleteFunc(manifest.ConsumersOf(j.launcher.Target.Manifest), func(c manifest.ConsumerProgram) bool {
		return c.Database == nil || !c.Database.Schema.ByConsumer
	})
	if len(creators) == 0 {
		return nil
	}
	logs, err := j.launcher.CreateEmptyLogFolder("template-of-consumers")
	if err != nil {
		return err
	}
	t := &trial{scenario: scenario.Scenario{Replicas: 1}}
	ctx, t.cancel = context.WithCancelCause(ctx)
	defer t.cancel(nil)
	t.system = newSystem(ctx, j.launcher, t)
	if err := t.createComponentsWithoutServers(j); err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, t.dropResources(context.WithoutCancel(ctx)), t.instances.Release(), j.launcher.Files.RemoveDataFolder())
	}()
	if err := t.createResources(ctx); err != nil {
		return err
	}
	t.createRemainingComponents(j)
	t.recordHistoryHeader()
	if err := t.runWithTargetProcesses(ctx, logs, t.playStartOfConsumers); err != nil {
		return err
	}
	for _, c := range creators {
		if err := database.Of(t.db, c.Key).KeepAsTemplate(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (t *trial) playStartOfConsumers(ctx context.Context) error {
	started := faults.Roles()
	if t.launcher.Target.Relay.Debezium.IsSet() { // it is slow to start, and no consumer needs it to subscribe
		started = []faults.Role{faults.App, faults.Consumer}
	}
	if err := t.instances.Start(started...); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, faults.Consumer); err != nil {
		return err
	}
	return t.instances.ShutDown(ctx)
}
