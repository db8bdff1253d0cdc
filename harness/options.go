package harness

import (
	"cmp"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// DefaultOut is the default folder for the files that a run writes.
const DefaultOut = ".outboxtest"

// These are the values of Options.Depth, which chooses the second faults of a sweep.
const (
	// DepthLikely tests all single faults, and the second faults that most often find bugs. It injects a second
	// fault after a connection breaks during a publish or during a consumer's transaction. It also kills a process
	// again while the process recovers from a kill.
	DepthLikely = sweep.DepthLikely
	// DepthSingle tests single faults only.
	DepthSingle = sweep.DepthSingle
	// DepthPairs tests all single faults. It also picks one fault of every kind, and injects second faults while
	// the target recovers from that fault.
	DepthPairs = sweep.DepthPairs
)

const defaultOrders = 3

// Options configures a run. The zero value runs a sweep with all defaults.
type Options struct {
	// Quick replaces the whole sweep with a small fixed plan, which is meant for every pull request. The result
	// says what the plan left to the whole sweep. The plan chooses its own orders, points and second faults, so
	// Quick cannot be combined with Orders, Points or [DepthPairs]. Faults may list only kill, cut, refuse and stop.
	Quick bool
	// Incidents replaces the sweep with stories from production, such as a failover or a backlog (docs/guides/incidents.md).
	// Each story has its own orders and faults, so Incidents cannot be combined with the options that choose cells or
	// random scenarios.
	Incidents bool
	// IncidentsFrom is a folder of incident files, or one such file, to run in place of the built-in incidents.
	IncidentsFrom string
	// OnlyIncidents restricts the run to the incidents or variants with these names, such as "failover" or
	// "failover/lagging". Their violations fail the run even if the target lacks the claim that they depend on.
	OnlyIncidents []string
	// Jobs is the number of trials that run in parallel, each with its own database server. With 0, a run starts with one job
	// and grows to two jobs per processor, but no more than eight in total. On Linux the run then adds more jobs while
	// memory is free, each once the processors have been idle for as long as its boot takes. With 0, a target that is slow to
	// start gets one job per processor at first, and no further trial while its starts keep them busy.
	// If the database or the broker is given by URL, there is one job.
	Jobs int
	// Orders is the number of orders in a recorded run; 0 means 3.
	Orders int
	// Faults lists the kinds of fault that the sweep injects. Nil means the default kinds: all except hang and the
	// kinds that act on a server, which belong to incidents. If the list has silence, a stall on a silent connection
	// fails the run, and is not only a warning.
	Faults []faults.Kind
	// Points restricts the sweep to the cells whose point contains this text, such as "relay.0/broker".
	Points string
	// Route restricts the run to one route of a manifest with the key requests, such as "POST /orders". All requests are still
	// played, because the route needs the state that the earlier ones leave.
	Route string
	// Depth says which second faults the sweep injects: [DepthLikely] (the zero value), [DepthSingle] or
	// [DepthPairs]. [DepthLikely] adds its second faults only if Points is empty.
	Depth int
	// Budget is the time limit of the sweep, counted from the end of the build. It includes the schema step, the
	// fault-free runs, and the replays of violations. Zero means no limit. The time for random scenarios is set
	// separately, by Explore.
	Budget time.Duration
	// ProveOverdue lets a trial continue past the Budget while an event or an effect is overdue, so that the trial
	// can confirm the loss. Without this option, a trial may exceed the Budget in this way only until the run has
	// found its first violation. Set this option if you accept some violations as known failures.
	ProveOverdue bool
	// Chain is the largest number of trials that share their processes. Zero means no limit. With 1, every cell gets
	// new processes.
	Chain int
	// Shard selects the part of the cells and random scenarios that this run executes. The zero value selects all
	// of them.
	Shard Shard
	// Explore is how long the run executes random scenarios.
	Explore time.Duration
	// ExploreTrials is the maximum number of random scenarios. Zero means no limit.
	ExploreTrials int
	// Seed is the seed for the random scenarios. With 0, the run picks a seed and reports it in the result.
	Seed uint64
	// SkipSweep leaves the cells out, so that only the fault-free runs and the random scenarios are executed.
	SkipSweep bool
	// StopAtFirst ends the run at the first violation that a replay reproduces. The run goes on after a warning.
	StopAtFirst bool
	// SkipShrinking saves each violation with the scenario that has shown it, and does not search for a smaller one.
	SkipShrinking bool
	// AllowWarnings leaves a stall on a silent connection a warning even if the silence is asked for by name. Without
	// this option, such a stall fails a replay, and a run whose Faults list silence.
	AllowWarnings bool
	// Replays is the number of times that a violation's scenario is replayed before the violation is reported.
	// With 0, the scenario is replayed three times. It is replayed only once if the violation is a warning, or if
	// another violation of the same property was already reproduced in every replay. A quick run replays it once,
	// and again only if that replay passes and there is time.
	Replays int
	// Shrink makes [Session.Replay] search for a smaller scenario if a trial fails, and save it in Out.
	Shrink bool
	// Database chooses the database. The values auto, local and container start the kind that the manifest names. A kind such as
	// mariadb, or container:KIND, overrides the manifest. A URL selects an existing server. Empty means auto.
	Database string
	// DatabaseBin is the folder with the programs of the database server, and DatabaseImage replaces its official image.
	DatabaseBin, DatabaseImage string
	// Postgres is like Database, but only for PostgreSQL. It says where the server comes from: auto, local, container, embedded, or a postgres://
	// URL. Empty means auto.
	Postgres string
	// PostgresBin is the folder with the Postgres binaries. If it is empty, the harness searches the PATH and the
	// usual installation folders.
	PostgresBin string
	// RealClock keeps the trials from skipping idle time. See docs/guides/clock.md.
	RealClock bool
	// Broker chooses the message broker. The values auto, local and container start the kind of broker that the
	// manifest names. A kind such as kafka, or container:KIND, overrides the manifest. A URL selects an existing
	// broker. Empty means auto.
	Broker string
	// PostgresImage and BrokerImage replace the official container images. Registry is put in front of
	// image names that have no registry. Pull says when images are pulled: missing (the default), always or never.
	PostgresImage, BrokerImage, Registry, Pull string
	// Out is the folder for the files that the run writes; empty means [DefaultOut].
	Out string
	// KeepLogs is a folder for the process logs of the trial that [Session.Replay] returns. Its
	// contents are replaced. If it is empty, no logs are kept.
	KeepLogs string
	// Progress, if set, is called periodically with the progress of the run, also while a violation is replayed or
	// shrunk. It is called from one goroutine at a time.
	Progress func(Progress)
	// Log gets the harness's debug messages; nil discards them.
	Log *slog.Logger

	firstDatabase    databases.Kind // see [Options.For]
	firstVersion     string
	firstBroker      string
	firstImageByKind map[string]string
	mayAddJobs       bool // if true, the run may start more jobs than Jobs
}

// withSeed picks a seed if the options have none. Incidents need none.
func (o Options) withSeed() Options {
	if !o.Incidents {
		o.Seed = cmp.Or(o.Seed, rand.Uint64()>>1|1)
	}
	return o
}

// withDefaults checks the options and fills in their defaults.
func (o Options) withDefaults() (Options, error) {
	byURL := session.IsURL(o.Postgres) || session.IsURL(o.Database) || session.IsURL(o.Broker)
	onServer := slices.IndexFunc(o.Faults, func(k faults.Kind) bool { return k.Traits().ActsOn == faults.AServer })
	switch {
	case onServer >= 0:
		return o, sweep.InputErrorf("--faults %s: this fault acts on a whole server, so a sweep has no cells for it: run outboxtest incidents, or replay a scenario that has it", o.Faults[onServer])
	case o.Jobs < 0 || o.Orders < 0 || o.Replays < 0 || o.Explore < 0 || o.ExploreTrials < 0:
		return o, sweep.InputErrorf("jobs, orders, replays and explore must not be negative")
	case o.Depth < DepthLikely || o.Depth > DepthPairs:
		return o, sweep.InputErrorf("--depth %d: 1 injects one fault in a trial, 2 adds second faults during the recovery from every kind of fault, 0 adds them only where a bug is likeliest", o.Depth)
	case o.Quick && (cmp.Or(o.Orders, defaultOrders) != defaultOrders || o.Points != "" || o.Depth == DepthPairs):
		return o, sweep.InputErrorf("--quick is a fixed plan, which --orders, --points and --depth 2 would change: leave these out, or leave out --quick")
	case o.Quick && slices.ContainsFunc(o.Faults, func(k faults.Kind) bool { return !slices.Contains(plan.QuickFaults(), k) }):
		return o, sweep.InputErrorf("--quick injects only kill, cut, refuse and stop, and --faults asks for more: leave one of them out")
	case !o.Incidents && (o.IncidentsFrom != "" || len(o.OnlyIncidents) > 0):
		return o, sweep.InputErrorf("IncidentsFrom and OnlyIncidents choose among incidents: set Incidents too, or leave them out")
	case o.Incidents && o.choosesCellsOrExplores():
		return o, sweep.InputErrorf("each incident has its own orders and faults: leave out Quick, Orders, Faults, Points, Depth, Explore, ExploreTrials and SkipSweep, or leave out Incidents")
	case o.Incidents && o.Route != "":
		return o, sweep.InputErrorf("the incidents choose their route themselves: leave out Route, or leave out Incidents")
	case o.choosesPostgres() && (cmp.Or(o.Database, stack.Auto) != stack.Auto || o.DatabaseBin != "" || o.DatabaseImage != ""):
		return o, sweep.InputErrorf("the flags --postgres and --database both choose the database: use only those of --database")
	case o.Chain < 0:
		return o, sweep.InputErrorf("--chain %d: give the largest number of cells that may share their processes, from 1", o.Chain)
	case o.Budget < 0:
		return o, sweep.InputErrorf("--budget %v: give a time that is not negative, such as 10m", o.Budget)
	case o.Shard != Shard{} && checkShard(o.Shard) != nil:
		return o, sweep.InputErrorf("--shard %v", checkShard(o.Shard))
	case o.Jobs > sweep.MaxJobs:
		return o, sweep.InputErrorf("--jobs %d: each job has a database server of its own; at most %d are started", o.Jobs, sweep.MaxJobs)
	case o.Jobs > 1 && byURL:
		return o, sweep.InputErrorf("--jobs %d needs as many servers: with a database or a broker by URL there is one job", o.Jobs)
	case byURL:
		o.Jobs = 1
	case o.Jobs == 0:
		o.Jobs, o.mayAddJobs = min(2*runtime.NumCPU(), 8), true
	}
	o.Orders = cmp.Or(o.Orders, defaultOrders)
	o.Out, o.Log = cmp.Or(o.Out, DefaultOut), cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	for _, k := range o.Faults {
		if err := k.Validate(); err != nil {
			return o, sweep.InputErrorf("%v", err)
		}
	}
	return o, nil
}

func (o Options) choosesCellsOrExplores() bool {
	choosesCells := o.Quick || cmp.Or(o.Orders, defaultOrders) != defaultOrders || o.Faults != nil || o.Points != "" || o.Depth != DepthLikely
	return choosesCells || o.SkipSweep || o.Explore > 0 || o.ExploreTrials > 0
}

// loadIncidents returns the incidents that the options select, or nil for a sweep.
func (o Options) loadIncidents() ([]incident.Incident, error) {
	if !o.Incidents {
		return nil, nil
	}
	list, err := incident.LoadSelected(o.IncidentsFrom, o.OnlyIncidents)
	if err != nil {
		return nil, sweep.InputErrorf("%v", err)
	}
	return list, nil
}

// claimsFor returns the claims by which the trials of a run or a replay are judged. A user who asks for a silence by
// name wants to know whether the target survives it, so the result then includes that claim.
func (o Options) claimsFor(target targets.Target, sc scenario.Scenario) []string {
	if o.Route != "" { // the contest is about the relays, and the route may not be able to give it orders
		target.Claims = slices.DeleteFunc(slices.Clone(target.Claims), func(claim string) bool { return claim == properties.OneOwner })
	}
	asksForSilence := slices.Contains(o.Faults, faults.Silence) || slices.ContainsFunc(sc.AllFaults(), func(f faults.Fault) bool { return f.Do == faults.Silence })
	if !asksForSilence || o.AllowWarnings || slices.Contains(target.Claims, properties.SurvivesSilentConnections) {
		return target.Claims
	}
	return append(slices.Clone(target.Claims), properties.SurvivesSilentConnections)
}

// For returns the options for a session that begins with the target. [Open] then starts the target's kinds of server at once,
// and none that would be replaced.
func (o Options) For(target targets.Target) Options {
	o.firstDatabase, o.firstBroker = databases.Of(target.Database.Kind).Kind, target.Broker.Kind
	o.firstVersion, o.firstImageByKind = target.Database.Version, target.ServerImages
	return o
}

func (o Options) choosesPostgres() bool {
	return cmp.Or(o.Postgres, stack.Auto) != stack.Auto || o.PostgresBin != "" || o.PostgresImage != ""
}

// sessionOptions returns the options that choose the servers.
func (o Options) sessionOptions() session.Options {
	s := session.Options{
		JobCount: o.Jobs, CanAddJobs: o.mayAddJobs, Broker: o.Broker, LikelyBroker: o.firstBroker, Registry: o.Registry, PullPolicy: o.Pull, RealClock: o.RealClock, DatabaseFlag: "--database",
		Stack: stack.Options{DatabaseBinDir: cmp.Or(o.DatabaseBin, o.PostgresBin), DatabaseImage: cmp.Or(o.DatabaseImage, o.PostgresImage), BrokerImage: o.BrokerImage, ImageByKind: o.firstImageByKind, Log: o.Log},
	}
	source, kind := session.SourceAndKind(o.Database, databases.Kinds())
	if o.choosesPostgres() {
		source, kind, s.DatabaseFlag = o.Postgres, string(databases.Postgres), "--postgres"
	}
	if s.Stack.DatabaseSource, s.Database = source, databases.Kind(kind); !session.IsURL(source) {
		s.Stack.DatabaseKind = cmp.Or(s.Database, o.firstDatabase)
	}
	if s.Stack.DatabaseKind == o.firstDatabase {
		s.Stack.DatabaseVersion = o.firstVersion
	}
	return s
}

// sweepOptions returns the options that apply to a single run, and not to the whole session.
func (o Options) sweepOptions() sweep.Options {
	return sweep.Options{
		Quick: o.Quick, Orders: o.Orders, Faults: o.Faults, PointFilter: o.Points, Route: o.Route, Depth: o.Depth, Budget: o.Budget, FinishOverdueTrials: o.ProveOverdue,
		TrialsPerBoot: o.Chain, Shard: o.Shard, ExploreTime: o.Explore, ExploreTrials: o.ExploreTrials, Seed: o.Seed, SkipSweep: o.SkipSweep, SkipShrinking: o.SkipShrinking,
		StopAtFirst: o.StopAtFirst, Shrink: o.Shrink, Replays: o.Replays, OutputDir: o.Out, KeepLogsDir: o.KeepLogs, Progress: o.Progress, Log: o.Log,
		ReplayFlags: o.ReplayFlags(),
	}
}
