package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/trial/origins"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/payload"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Config holds the settings and dependencies of a [Job]. The job uses the servers in Stack and the cleanup process
// in Guard, but does not close them. The caller closes both after the job's last trial.
type Config struct {
	Target targets.Target
	Stack  *stack.Stack
	Guard  *proc.Guard
	// SelfCommand returns the command that starts the harness's own binary as the named role.
	SelfCommand func(role string) (argv, env []string)
	// Warn tells the user of something that may harm their files. It may be nil.
	Warn func(text string)
	// LogsDir is the folder for the logs of the current trial.
	LogsDir string
	// ConfigFilesDir is the folder for the instances' configuration files, which may contain passwords. Each trial removes
	// its own files.
	ConfigFilesDir string
	// Ports is the pool of TCP ports that the jobs of a run share. If the field is nil, the job creates its own
	// pool.
	Ports *Ports
	// Login is shared by the jobs of a run. If the field is nil, the job makes its own choice.
	Login *LoginChoice
	// PoolerObstacles is shared by the jobs of a run. If the field is nil, the job has its own.
	PoolerObstacles *PoolerObstacles
	// ClockChoice is shared by the jobs of a run. If the field is nil, the job has its own.
	ClockChoice *ClockChoice
	// StartMonitor is shared by the jobs of a run. If the field is nil, the job has its own.
	StartMonitor *StartMonitor
	// UsualCommitStyle is shared by the jobs of a run. The field may be nil.
	UsualCommitStyle *workload.UsualCommitStyle
	// SharedSchema is shared by the jobs of a run. If the field is nil, the job runs the schema step itself.
	SharedSchema *SharedSchema
	// ClassArchives is shared by the jobs of a session. If the field is nil, a java command runs as it is given.
	ClassArchives *jvm.Cache
	// Containers is shared by the jobs of a run. The field is needed only if a role runs in a container.
	Containers *Containers
	// CannotBeJudged is an optional function that reports whether the history so far already shows that the trial
	// cannot be judged. A fault-free trial calls the function while waiting for the outbox, and stops waiting if
	// the result is true.
	CannotBeJudged func(history []properties.Event, seen Observations) bool
	// CannotConnect is an optional function that reports whether the role will never get a usable connection to one
	// of its servers. A fault-free trial then stops waiting for the role to become ready.
	CannotConnect func(history []properties.Event, role faults.Role) bool
	Log           *slog.Logger
}

// Job executes the trials of one target, one after another, on one PostgreSQL server and one broker.
type Job struct {
	// Watch is an optional function that the job calls at the start of each trial. It returns that trial's watcher.
	Watch func() Watcher

	launcher        *target.Launcher
	eventReader     *manifest.EventReader
	cannotBeJudged  func([]properties.Event, Observations) bool
	cannotConnect   func([]properties.Event, faults.Role) bool
	commitStyle     *workload.CommitStyle
	usualStyle      *workload.UsualCommitStyle
	login           *LoginChoice
	startMonitor    *StartMonitor
	poolerObstacles *PoolerObstacles
	clockChoice     *ClockChoice
	used            usedDatabase
	standing        *standing

	startedTrialCount int    // the number of trials that have begun
	latestLogsDir     string // the log folder of the latest trial
}

// NewJob creates the target's schema in a template database. The target must already be built, see [Build].
func NewJob(ctx context.Context, c Config) (*Job, error) {
	j, err := newUnpreparedJob(ctx, c)
	if err != nil {
		return nil, err
	}
	j.clockChoice.UseRealClock(cmp.Or(skipper.WhyTargetNeedsRealClock(j.launcher.Target), c.Stack.WhyTimeCannotSkip()))
	if j.clockChoice.WhyReal() == "" {
		j.launcher.PutGoRunOnClock(ctx)
	}
	if err := j.prepareTarget(ctx); err != nil {
		return nil, err
	}
	if server, mayEnd := c.Stack.Database.(database.TransactionEnder); mayEnd && j.clockChoice.WhyReal() == "" {
		if j.launcher.TransactionTimeout, err = server.TransactionTimeout(ctx); err != nil {
			return nil, err
		}
	}
	return j, nil
}

func newUnpreparedJob(ctx context.Context, c Config) (*Job, error) {
	if manifest.HasOnlyRoutes(c.Target.Manifest) {
		c.Target = manifest.WithoutOrders(c.Target)
	}
	events, err := payload.NewEventReader(ctx, c.Target.EventWithAbsolutePaths())
	if c.Target.Handlers != nil { // a target without a broker has no rules, and no message to apply them to
		events = &manifest.EventReader{}
	} else if err != nil {
		return nil, &TargetError{Stage: target.StageManifest, What: err.Error()}
	}
	files, err := filepath.Abs(c.ConfigFilesDir) // the instances have other working directories
	if err != nil {
		return nil, fmt.Errorf("the path of the instances' files: %w", err)
	}
	launcher := &target.Launcher{
		Target: c.Target, Stack: c.Stack, Guard: c.Guard, SelfCommand: c.SelfCommand, LogsDir: c.LogsDir, ConfigFilesDir: files,
		Ports: cmp.Or(c.Ports, NewPortPool()), Containers: c.Containers, Log: cmp.Or(c.Log, slog.New(slog.DiscardHandler)),
		SharedSchema: c.SharedSchema, ClassArchives: c.ClassArchives, Warn: c.Warn, Secrets: manifest.SecretsOf(c.Target).Forms(),
	}
	return &Job{
		launcher: launcher, standing: &standing{}, eventReader: events, cannotBeJudged: c.CannotBeJudged, cannotConnect: c.CannotConnect,
		commitStyle: workload.NewCommitStyle(), usualStyle: c.UsualCommitStyle, login: cmp.Or(c.Login, &LoginChoice{}), startMonitor: cmp.Or(c.StartMonitor, NewStartMonitor()),
		poolerObstacles: cmp.Or(c.PoolerObstacles, &PoolerObstacles{}), clockChoice: cmp.Or(c.ClockChoice, &ClockChoice{}),
	}, nil
}

// AwaitClassArchives waits until the next start of a JVM has the archive that earlier trials have begun.
func (j *Job) AwaitClassArchives(ctx context.Context) { j.launcher.ClassArchives.AwaitArchives(ctx) }

// Execute runs one trial of a scenario, without retries. The baseline describes a fault-free run of the scenario's
// workload, and may be nil. The outcome includes any history that was recorded, even if Execute returns an error.
// An error means that the trial could not be carried out. The error is a *[TargetError] if the target is the
// cause. Execute removes everything that the trial created, except the folder with the logs and a system that [Options.System] keeps.
func (j *Job) Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o Options) (Outcome, error) {
	s = withDefaultRefusalTimes(s, j.launcher.Target, j.launcher.Stack.Broker.Descriptor())
	if slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Server == faults.Broker }) {
		if err := j.EndSystem(); err != nil {
			return Outcome{}, err
		}
		if err := j.launcher.Stack.UseOwnBroker(ctx); err != nil {
			return Outcome{}, err
		}
	}
	if o.Route != nil {
		return j.executeRoute(ctx, s, baseline, o)
	}
	return j.executeWithAcceptedLogin(ctx, func() *trial { return &trial{scenario: s, baseline: baseline, options: o} })
}

// executeWithBearableSteps executes a new trial if the long steps of the clock have spoiled the first. Its steps are short then.
func (j *Job) executeWithBearableSteps(ctx context.Context, t *trial, newTrial func() *trial) (Outcome, error) {
	out, err := j.execute(ctx, t)
	if !t.skipper.HasLostWorker() || ctx.Err() != nil {
		return out, err
	}
	j.launcher.Log.Debug("trial repeated", "reason", "a master has replaced its worker")
	return j.execute(ctx, newTrial())
}

// execute gives the trial a system, runs it, and ends or keeps that system.
func (j *Job) execute(ctx context.Context, t *trial) (out Outcome, err error) {
	ctx, t.cancel = context.WithCancelCause(ctx)
	defer t.cancel(nil)
	defer func(begin time.Time) { out.Took = time.Since(begin) }(time.Now())
	if j.Watch != nil {
		t.watcher = j.Watch()
		defer func() { t.watcher.Ended(out) }()
	}
	if err := j.provideSystem(ctx, t); err != nil {
		return Outcome{}, err
	}
	s := t.system
	s.trialCount++
	detach := context.AfterFunc(ctx, func() { s.cancel(context.Cause(ctx)) })
	out.LogsDir, out.IsFromStandingSystem = s.logsDir, t.isInStandingSystem
	err = j.runInSystem(ctx, t, &out)
	if exit := t.instances.ServiceError(); exit != nil { // any other error may only follow from this one
		err = &PreparationError{exit}
	}
	if err == nil && s.isRunning && detach() {
		t.proxyBoard.Resume()
		j.standing.system = s
		return out, nil
	}
	err = errors.Join(err, s.end())
	out.OrdersFailedToOverlap = out.OrdersFailedToOverlap && err == nil
	return out, err
}

// provideSystem takes the standing system or begins a boot, and creates the components that need no server.
func (j *Job) provideSystem(ctx context.Context, t *trial) (err error) {
	t.isOnClock, t.keepsSystem = j.clockChoice.WhyReal() == "" && !t.options.RealClock, t.canShareSystem(j)
	if t.system, err = j.takeSystem(ctx, t); err != nil {
		return err
	}
	if t.isInStandingSystem = t.system != nil; !t.isInStandingSystem {
		t.system = newSystem(context.WithoutCancel(ctx), j.launcher, t)
		t.system.logsDir, err = j.createNextLogFolder()
	}
	if j.launcher.Clock = nil; t.isOnClock {
		j.launcher.Clock = j.launcher.Stack.Clock
	}
	if err == nil {
		err = t.createComponentsWithoutServers(j)
	}
	if err != nil {
		return errors.Join(err, t.system.end())
	}
	return nil
}

func (j *Job) runInSystem(ctx context.Context, t *trial, out *Outcome) error {
	prepare := func(context.Context) error { return j.prepare(t.system.ctx, t, out) } // the stream outlasts this step
	if t.isInStandingSystem {
		prepare = func(ctx context.Context) error { return j.joinSystem(ctx, t) }
	}
	if err := t.runUnlessGivenUp(ctx, func() bool { return false }, prepare); err != nil {
		return err
	}
	err := t.run(ctx, out.LogsDir)
	out.OrdersFailedToOverlap = err == nil && t.workload.OrdersFailedToOverlap()
	if err == nil && t.live == nil && !t.limits.HasFaults {
		t.workload.NoteCommitStyle()
	}
	out.History = t.finishHistory()
	if err == nil && t.live == nil && t.keepsSystem {
		if t.isInStandingSystem {
			out.Stray = t.system.past.FindStray(out.History, t.commitLog.Route.Attribution())
		}
		t.system.past.Add(out.History)
	}
	out.Observations, out.IsVerdictImpossible = t.notes.Observations(), t.drain.IsVerdictImpossible
	out.WasEventPassedOver, out.HasSeemedLost, out.NeedsRealClock = t.drain.WasEventPassedOver, t.drain.HasSeemedLost, t.skipper.IsSpoiled()
	out.Observations.Refused, out.Observations.RefusedTLSByRole = t.instances.DescribeRefused(), t.instances.RefusedTLSByRole()
	out.Observations.RefusedOfPublisher = t.instances.RefusedAddrsOf(target.PublisherRole(j.launcher.Target))
	out.Observations.MergedDatabases = t.instances.MergedDatabases(j.launcher.Target.Manifest)
	return err
}

// createResources creates the trial's data folder, database and stream.
func (t *trial) createResources(ctx context.Context) (err error) {
	if err := t.launcher.Files.CreateDataFolder(); err != nil {
		return err
	}
	servers := t.launcher.Stack
	if t.db, err = servers.Database.NewDatabase(ctx); err != nil {
		return fmt.Errorf("make the trial's database: %w", err)
	}
	t.commitLog.DB = t.db
	if err := t.launcher.SchemaSlots.CreateIn(ctx, t.db); err != nil {
		return err
	}
	stream, err := servers.Broker.NewStream(ctx, target.BrokerLayout(t.launcher.Target))
	if err != nil {
		return fmt.Errorf("make the trial's stream: %w", err)
	}
	t.stream = stream
	return t.launcher.CreateDestinationStreams(ctx)
}

// dropResources drops what [trial.createResources] has created on the servers.
func (t *trial) dropResources(ctx context.Context) (err error) {
	if t.stream != nil {
		err = errors.Join(t.stream.Drop(ctx), t.system.launcher.DropDestinationStreams(ctx))
	}
	if t.cluster != nil {
		err = errors.Join(err, t.cluster.Close(ctx))
	}
	if t.db != nil {
		err = errors.Join(err, t.db.Drop(ctx))
	}
	return err
}

// createNextLogFolder removes the logs of the previous trial, and creates the folder for the next.
func (j *Job) createNextLogFolder() (_ string, err error) {
	if err := os.RemoveAll(j.latestLogsDir); err != nil {
		return "", fmt.Errorf("remove the last trial's logs: %w", err)
	}
	j.startedTrialCount++
	j.latestLogsDir, err = j.launcher.CreateEmptyLogFolder(fmt.Sprintf("trial-%d", j.startedTrialCount))
	return j.latestLogsDir, err
}

// Options holds the settings for one trial. With the zero value, a trial waits long enough to prove that a missing
// event is lost.
type Options struct {
	// IsRecheck is true if the trial only tests whether an already proven violation happens again. A missing event
	// then counts as lost after a fifth of the usual time. Such a trial must not decide a target's verdict, and
	// its history must not be shown to the user.
	IsRecheck bool
	// MayShortenWaits is asked while something is overdue, and turns the rest of the trial into a recheck by returning true. It may be nil.
	MayShortenWaits func(Overdue) bool
	// UseFullAckTimeout lets the broker wait for the consumers' whole acknowledgement timeout before it redelivers.
	// Other trials shorten the timeout to one second. A trial with a shortened timeout cannot prove a violation.
	UseFullAckTimeout bool
	// MoveTimeEarly moves the database's time after one delivery deadline, and not after ten. Use this option for a
	// target that is known to store a lease or a retry delay in its rows. Such a trial can pass, but it cannot prove
	// that an event or an effect is missing: its verdict is then unknown.
	MoveTimeEarly bool
	// RealTime puts off the first probe of a role. Use this option to confirm a verdict that a moved timestamp may have
	// caused.
	RealTime properties.RealWait
	// KeepsLeases lets no step of the clock end a lease that is being renewed, however many steps that takes. Use this option to
	// confirm a pass that such a step may have caused.
	KeepsLeases bool
	// Route is set if the scenario's orders are its requests. The scenario must fit it, see [WhyRouteDoesNotFit].
	Route *Route
	// RealClock keeps the trial from skipping idle time.
	RealClock bool
	// WaitForFirstPoll delays the first order until the relays have polled, as in the recorded fault-free run. Use
	// this option to retry a scenario whose fault did not fire. A relay that finds rows at startup may send
	// different requests than in the recorded run.
	WaitForFirstPoll bool
	// ReadsControls makes a fault-free trial read the manifest's queries at moments at which their right result is known.
	// The trial holds back its first event for that.
	ReadsControls bool
	// Origins records which lines of code make the exchanges. It may be nil. It slows the target, so such a trial must not be judged.
	Origins *origins.Recorder
	// IsEnough ends all waits of a trial that is not judged, once it is true of the history. It may be nil.
	IsEnough func([]properties.Event) bool
	// System says whether the trial may use the job's standing system, and leave one. See [Outcome.IsFromStandingSystem].
	System SystemUse
	// TrialsPerBoot limits how many trials use one system. Zero is no limit.
	TrialsPerBoot int
	// NewApp restarts the app of a standing system, because it remembers the request.
	NewApp bool
	// IsUrgent sends the first request at the very time of State, which takes a boot. Its signature may last only seconds.
	IsUrgent bool
	// State is what the trial begins from, in place of the manifest's setup. It may be nil.
	State *State
	// Learned is what the fault-free trial of the operations has shown, for a scenario that names operations.
	Learned history.Learned
	// ShouldGiveUp is an optional function that cancels the trial by returning true. A background goroutine calls
	// the function regularly until the outbox has drained. The parameter overdue is true if an event or an effect
	// has been missing for longer than the delivery deadline, and stays true after a probe that disturbs the target.
	ShouldGiveUp func(overdue bool) bool
	// TreatDeliveryAsOverdue makes the trial always pass overdue=true to ShouldGiveUp, even before the delivery deadline has
	// passed. Use this option for a trial that checks a violation that an earlier trial suspected.
	TreatDeliveryAsOverdue bool
	// OnWait is an optional function that the trial calls once a second while an event or an effect is overdue. It is
	// told why the trial still waits, and for how long at most.
	OnWait func(why string, left time.Duration)
	// OnWork is an optional function that the trial calls once a second while it places many orders, or while the target
	// works through a backlog. It is told what remains, and how long that will probably take.
	OnWork func(what string, left time.Duration)
}

// Overdue describes a wait for which an output is late. SeemsLost is that of [outlook.Outlook].
type Overdue struct{ SeemsLost, IsInStandingSystem bool }

// ShortensWaitsAt reports whether a trial that has this outlook goes on as a recheck.
func (o Options) ShortensWaitsAt(now outlook.Outlook, isInStandingSystem bool) bool {
	isOver := now.Step == outlook.Finish || now.Step == outlook.GiveUp
	isLate := now.IsOverdue || now.SeemsLost
	if o.MayShortenWaits == nil || isOver || !isLate {
		return false
	}
	return o.MayShortenWaits(Overdue{now.SeemsLost, isInStandingSystem})
}

// Outcome is the result of one trial.
type Outcome struct {
	History []properties.Event
	// Took is the real time of the trial, with its boot.
	Took time.Duration
	// LogsDir is the folder with the log of each instance. The job removes the folder at its next boot.
	LogsDir string
	// Observations holds sample messages, broker settings and errors for a diagnosis. The field is set in a dry run. It is
	// also set in a fault-free trial if [Config.CannotBeJudged] is not nil.
	Observations Observations
	// IsVerdictImpossible is true if the trial stopped waiting because [Config.CannotBeJudged] returned true.
	IsVerdictImpossible bool
	// WasEventPassedOver is true if the publisher polled past a missing event for ten deadlines. If the trial has passed
	// all the same, the event's row probably had a lease.
	WasEventPassedOver bool
	// HasSeemedLost is true if a wait has had [outlook.Outlook.SeemsLost].
	HasSeemedLost bool
	// NeedsRealClock is true if the trial has skipped time, and a part of the target has not followed. The caller must execute
	// the scenario again, and the job then uses the real clock.
	NeedsRealClock bool
	// IsFromStandingSystem is true if earlier trials have used the same processes. What these remember may cause a violation, so only
	// a boot can prove one. Stray says whether it may also have caused a pass.
	IsFromStandingSystem bool
	Stray                Stray
	// OrdersFailedToOverlap is true if the transactions of two orders did not overlap as planned. This happens if the app
	// commits with a different request than the job expected. The job has now learned the right request, so the
	// caller should execute the scenario once more on the same job. The field is always false if Execute returns
	// an error.
	OrdersFailedToOverlap bool
}
