package session

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// NewRun prepares a run for a target that is already built. The run starts with one job for each element of Stacks.
// The parameter "start" is the time from which the run's duration and its time budget are measured.
func (s *Session) NewRun(ctx context.Context, target targets.Target, o sweep.Options, start time.Time) (*sweep.Run, error) {
	if err := s.EnsureServersFor(ctx, target); err != nil {
		return nil, err
	}
	broker := s.Stacks[0].Broker
	descriptor := broker.Descriptor()
	if s.jobOn(s.Stacks[0]) == nil {
		s.shareAnew(target)
	}
	shared, routes := s.shared, s.Next.Routes
	s.Next, s.hasRun = Handover{}, true
	pool := &sweep.Pool{Jobs: make([]sweep.Job, len(s.Stacks)), BaseJobCount: s.Options.JobCount, HasCapacity: s.tryReserveCapacity, Log: o.Log}
	pool.Starts, pool.HasFixedSize = shared.StartMonitor.Status, !s.Options.CanAddJobs
	pool.BootCost, pool.IdleTime = shared.StartMonitor.BootCost, s.idleTime
	pool.StartJob = func(ctx context.Context) (sweep.Job, func() error, error) {
		st, err := s.takeStack(ctx, string(descriptor.Kind))
		if err != nil {
			return nil, nil, err
		}
		if err := fitStack(ctx, st, target, string(descriptor.Kind)); err != nil {
			return nil, st.Close, err
		}
		job, err := s.newJob(ctx, target, st, shared)
		return job, func() error { return s.spares.keep(st) }, err
	}
	servers := sweep.Servers{Database: s.Stacks[0].Database.Descriptor().Kind, DatabaseVersion: s.Stacks[0].Database.Version(), BrokerVersion: strings.TrimSpace(descriptor.DisplayName + " " + broker.Version()), AutoCommitInterval: descriptor.AutoCommitInterval, TempDir: s.Dir}
	servers.Broker, servers.CannotSilence = descriptor.Kind, wire.CheckSilence() != nil
	servers.Clock = shared.ClockChoice
	r := sweep.New(target, o, servers, pool, start)
	r.RouteSource = routes
	return r, r.CreateJobs(ctx, func(ctx context.Context, i int) (sweep.Job, error) {
		if kept := s.jobOn(s.Stacks[i]); kept != nil {
			return kept, nil
		}
		return s.newJob(ctx, target, s.Stacks[i], shared)
	})
}

// NewJob returns one job for the target, on the session's first servers. The target must already be built.
func (s *Session) NewJob(ctx context.Context, target targets.Target) (*trial.Job, error) {
	s.Next.KeepsJobs = false
	if err := s.EnsureServersFor(ctx, target); err != nil {
		return nil, err
	}
	s.shareAnew(target)
	job, err := s.newJob(ctx, target, s.Stacks[0], s.shared)
	if err != nil {
		s.schema = watchedSchema{}
	}
	return job, err
}

// newJob creates a job on the stack. The parameter shared holds what the jobs of a run learn together.
func (s *Session) newJob(ctx context.Context, target targets.Target, st *stack.Stack, shared trial.Config) (*trial.Job, error) {
	job, err := trial.NewJob(ctx, s.configOfJob(target, st, shared))
	if err == nil {
		s.jobByStack.Store(st, job)
	}
	return job, err
}

func (s *Session) configOfJob(target targets.Target, st *stack.Stack, shared trial.Config) trial.Config {
	number := strings.TrimPrefix(filepath.Base(st.Dir()), "job-")
	return trial.Config{
		Target: target, Stack: st, Guard: s.Guard, SelfCommand: s.RoleCommand, LogsDir: s.Dir + "/logs-" + number, ConfigFilesDir: s.Dir + "/files-" + number,
		Ports: s.ports, UsualCommitStyle: shared.UsualCommitStyle, Login: shared.Login, StartMonitor: shared.StartMonitor, PoolerObstacles: shared.PoolerObstacles, ClockChoice: shared.ClockChoice,
		SharedSchema: shared.SharedSchema, ClassArchives: s.classArchives, Containers: s.containers, CannotBeJudged: symptom.NewPermanentFailureCheck(target.Manifest),
		CannotConnect: symptom.CannotConnect, Log: s.Options.Stack.Log, Warn: s.Warn,
	}
}

// endSystems ends what the stacks' jobs have left standing, and forgets those jobs. No trial may be running.
func (s *Session) endSystems(stacks []*stack.Stack) (err error) {
	for _, st := range stacks {
		if job, exists := s.jobByStack.LoadAndDelete(st); exists {
			err = errors.Join(err, job.(*trial.Job).EndSystem())
		}
	}
	return err
}

// brokerKindFor returns the kind of broker that the target runs on. The session's option comes before the manifest.
func (s *Session) brokerKindFor(target targets.Target) string {
	_, kind := s.Options.brokerSourceAndKind()
	return cmp.Or(kind, target.Broker.Kind)
}

// chosenDatabase returns the kind of database that the session's options name, or "".
func (s *Session) chosenDatabase() databases.Kind {
	if first := s.Stacks[0].Database; !first.IsManaged() {
		return first.Descriptor().Kind
	}
	return s.Options.Database
}

// OnChosenServers returns the target as it runs on the kinds of server that the session's options name, if they name any.
func (s *Session) OnChosenServers(target targets.Target) (targets.Target, error) {
	if _, kind := s.Options.brokerSourceAndKind(); kind != "" {
		if isBuiltin(target) && kind != target.Broker.Kind {
			target.Clock = "" // its timeouts for the other brokers are too short for a clock that skips
		}
		target = manifest.OnBroker(target, kind)
	}
	own, chosen := databases.Of(target.Database.Kind), s.chosenDatabase()
	switch {
	case chosen == "" || chosen == own.Kind:
		return target, nil
	case target.Database.Kind != "" && databases.Of(chosen).Dialect != own.Dialect:
		name, fix := target.Name, "leave that flag out, or change the key database in the manifest"
		if isBuiltin(target) { // a built-in target runs under a neutral name, and its manifest cannot be changed
			name, fix = target.Ref, "leave that flag out, or choose another target from outboxtest list"
		}
		return target, sweep.InputErrorf("%s needs %s, but %s chooses %s: %s", name, own.DisplayName, s.Options.DatabaseFlag, databases.Of(chosen).DisplayName, fix)
	}
	target = manifest.OnDatabase(target, chosen)
	if err := target.Validate(); err != nil {
		return target, sweep.InputErrorf("%v", err)
	}
	return target, nil
}

func isBuiltin(target targets.Target) bool { return target.Ref != "" && len(target.Go) > 0 }

// CheckRefusals returns an [sweep.InputError] if a fault names a refusal that the target's broker or database does not have.
func (s *Session) CheckRefusals(target targets.Target, list []faults.Fault) error {
	database := databases.Of(cmp.Or(s.chosenDatabase(), databases.Kind(target.Database.Kind)))
	for i, f := range list {
		if err := cmp.Or(trial.DestinationOf(f, target, brokers.Of(s.brokerKindFor(target))).CheckFault(f), database.CheckFault(f)); err != nil {
			return sweep.InputErrorf("fault %d: %v", i+1, err)
		}
	}
	return nil
}

// EnsureServersFor gives each job the kinds of server and the settings that the target needs. A running
// server that fits is reused.
func (s *Session) EnsureServersFor(ctx context.Context, target targets.Target) error {
	if s.hasRun && !s.Next.KeepsJobs { // the migrations may have changed since
		s.schema = watchedSchema{}
	}
	s.hasRun = false
	stacks := s.continueJobs(ctx, target)
	if err := s.endSystems(stacks); err != nil || len(stacks) == 0 {
		return err
	}
	kind := s.brokerKindFor(target)
	switch hasNone := brokers.Of(target.Broker.Kind).IsAbsent; {
	case hasNone && (!brokers.Of(kind).IsAbsent || IsURL(s.Options.Broker)):
		return sweep.InputErrorf("%s has no broker, because its manifest says broker: none: leave --broker out", target.Name)
	case !hasNone && brokers.Of(kind).IsAbsent:
		return sweep.InputErrorf("%s needs a broker: leave --broker out, or write broker: none and the key handlers in its manifest", target.Name)
	}
	if given := s.Stacks[0].Broker; IsURL(s.Options.Broker) && given != nil && string(given.Descriptor().Kind) != kind {
		return sweep.InputErrorf("%s needs a broker of the kind %s, but --broker gives %s: give the URL of a %[2]s broker, or set the manifest's broker.kind to %[4]s",
			target.Name, kind, given.Descriptor().DisplayName, given.Descriptor().Kind)
	}
	if key, settings := manifest.DatabaseSettings(target.Manifest); len(settings) > 0 {
		// Only a server of the target's kind knows the names of its settings.
		if st, kind := s.Stacks[0], databases.Of(target.Database.Kind).Kind; st.Database.Descriptor().Kind != kind {
			st.UseImages(target.ServerImages)
			if err := st.UseDatabase(ctx, kind, nil); err != nil {
				return err
			}
		}
		if err := s.Stacks[0].Database.CheckSettings(ctx, settings); err != nil {
			return sweep.InputErrorf("%s of %s: %v", key, target.Name, err)
		}
	}
	return parallel.All(len(stacks), func(i int) error { return fitStack(ctx, stacks[i], target, kind) })
}

// fitStack replaces those of a job's servers that do not fit the target.
func fitStack(ctx context.Context, st *stack.Stack, target targets.Target, brokerKind string) error {
	st.UseImages(target.ServerImages)
	_, settings := manifest.DatabaseSettings(target.Manifest)
	if err := st.UseDatabase(ctx, databases.Of(target.Database.Kind).Kind, settings); err != nil {
		return err
	}
	return st.UseBroker(ctx, brokerKind)
}

// OnDatabaseOfScenario returns the target on the kind of database that a scenario names. The session's options come before
// the scenario, and so does a manifest that names a database of another dialect.
func (s *Session) OnDatabaseOfScenario(target targets.Target, kind databases.Kind) targets.Target {
	if kind == "" || s.chosenDatabase() != "" || target.Database.Kind != "" && databases.Of(target.Database.Kind).Dialect != databases.Of(kind).Dialect {
		return target
	}
	return manifest.OnDatabase(target, kind)
}
