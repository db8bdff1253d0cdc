package trial

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/drain"
	"github.com/outboxtest/outboxtest/internal/trial/failover"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// recheckStepDelay is an extra wait before each order, about as long as a few polls of a relay. Only every second
// recheck trial uses the delay. The delay exposes a violation that depends on how soon an order follows a process
// start or a fault. Such a violation can happen ten times in a row on one machine, and never on a faster or a
// slower machine.
const recheckStepDelay = 150 * time.Millisecond

// LimitsFor returns the settings that decide how long a trial waits, as far as they do not depend on its servers.
func LimitsFor(m targets.Target, s scenario.Scenario, o Options) outlook.Limits {
	return outlook.Limits{HasFaults: len(s.AllFaults())+len(s.PoisonOrders()) > 0, Waits: history.Waits{
		Rules: outlook.RulesVersion, Deadline: history.Promise{Polls: m.Drain.Polls, Time: m.Drain.Time()}, Stated: m.Drain.IsStated(),
		Recheck: o.IsRecheck, FullAckTimeout: o.UseFullAckTimeout, MoveTimeEarly: o.MoveTimeEarly, RealTime: o.RealTime, HasBulk: s.HasBulk(),
	}}
}

// createComponentsWithoutServers creates the components of the trial that need no server, such as the recorder. The history's clock
// starts here.
func (t *trial) createComponentsWithoutServers(j *Job) (err error) {
	l := j.launcher
	t.launcher, t.used = l, &j.used
	t.limits = LimitsFor(l.Target, t.scenario, t.options)
	t.limits.ConnectsOnDemand, t.limits.DryRun = l.Stack.Broker.Descriptor().ConnectsOnDemand, t.dryRun != nil
	if t.limits.DryRun || j.cannotBeJudged != nil && !t.limits.HasFaults {
		t.notes = &notes.Collector{IsDryRun: t.limits.DryRun}
	}
	spare := spareOrders(t.scenario, probeOrderCount+trafficOrderCount(t.scenario))
	t.prober, t.trafficOrders = &prober{UnusedOrders: spare[:probeOrderCount]}, spare[probeOrderCount:]
	placed, aborted := t.scenario.Orders()
	t.orderFinder = manifest.NewOrderFinder(slices.Concat(placed, aborted, spare))
	t.recorder = recorder.New(j.eventReader, t.orderFinder, time.Now)
	t.recorder.Guests = guestsOf(l.Target.Manifest)
	t.commitLog = &ledger.CommitLog{OrderTable: ledger.OrderTable(l.Target.Committed, l.Stack.Database.Descriptor().Kind), Consumers: target.JudgedConsumers(l.Target), Recorder: t.recorder}
	t.commitLog.Operations = ledger.NewOperations(l.Target.Manifest, t.scenario.Operations(), t.options.Learned)
	if l.Target.App.NamesOrders() {
		t.commitLog.Names = ledger.NewRowNames(l.Target.Committed, t.limits.HasFaults)
	}
	if t.isInStandingSystem {
		t.instances = t.system.trial.Load().instances
		err = t.instances.UseRequestsOf(l.Target)
	} else {
		t.instances, err = target.NewGroup(t.system.ctx, l.Target.App)
		t.instances.Noun, t.instances.Log, t.instances.RepeatsEarlyRequest = brokers.Of(l.Target.Broker.Kind).Noun, l.Log, manifest.HasOnlyRoutes(l.Target.Manifest)
		t.system.connectGroup(t.instances, j.startMonitor)
	}
	t.instances.Guests.Store(&t.recorder.Guests)
	if t.route != nil {
		t.useRoute()
	}
	return cmp.Or(err, t.instances.UseOperations(l.Target.Operations))
}

// onFaultFired runs before the fault has any effect, so the streams know of it when a connection ends.
func (t *trial) onFaultFired(f wire.FiredFault) {
	allowError(t.stream)
	for _, d := range t.launcher.Destinations {
		allowError(d.Stream)
	}
	t.nemesis.OnFaultFired(f)
}

func allowError(stream broker.Stream) {
	if injector, ok := stream.(broker.ErrorInjector); ok {
		injector.AllowError()
	}
}

// createRemainingComponents creates the components that need the trial's database or stream, and passes each component its
// dependencies.
func (t *trial) createRemainingComponents(j *Job) {
	l, progress := t.launcher, &workload.Progress{}
	if l.Stack.Broker.Descriptor().HasStreams {
		t.notes.SetSubjects(t.stream.Topics())
	}
	t.recorder.ReportPublishesTo(t.stream)
	t.sender = newSender(t)
	if t.scenario.CountOnlyEvents {
		t.recorder.CountOnlyEventsOf(j.eventReader)
	}
	t.boardOptions = wire.Options{
		OnObservation: func(o wire.Observation) {
			if caller := t.callerOn(o.Link); caller != "" {
				t.recorder.ObserveCall(caller, o)
			}
			if t.sender.observe(o); l.LeadsToStub(o.Link) {
				t.live.observe(o)
				return
			}
			t.loginWatcher.observe(o)
			t.live.observe(o)
			t.inspectScheduledCommand(o)
			j.startMonitor.observeWire(t, o)
			t.notes.ObserveWire(o)
			t.recorder.Observe(o)
			t.cluster.Observe(o)
			t.instances.ObserveSubscriptions(o)
			t.observePooler(j.poolerObstacles, o)
		},
		OnSent:         t.options.Origins.OnSent(),
		OnFaultFired:   t.onFaultFired,
		OnHoldReleased: func(f wire.FiredFault) { t.nemesis.OnHoldReleased(f) },
		PoisonRefusal:  t.recorder.RefusalOfPoison(poisonOrderSet(t.scenario), t.launcher.Stack.Broker.Descriptor().PoisonRefusal),
		ClientDelay:    t.recorder.Delay,
		Log:            l.Log,
		IsOtherMessage: t.recorder.IsOtherMessage,
		IsOfOtherOrder: t.recorder.IsOfOtherOrder,
	}
	t.health = nemesis.NewHealth(t.recorder, t.instances, t.notes.CollectErrorInDryRun)
	g := t.instances
	if !t.isInStandingSystem {
		g.Board = l.NewBoard(t.boardOptions)
	}
	t.proxyBoard = g.Board
	g.HasFaults.Store(t.limits.HasFaults)
	t.connections = &connections.Monitor{DB: t.db, Broker: l.Stack.Broker, Board: t.proxyBoard, Instances: g, Recorder: t.recorder, Uptime: t.health.Uptime, Log: l.Log}
	t.ledgers = ledger.NewReader(ledger.Config{
		DB: t.db, Stream: t.stream, CommittedQuery: l.Target.Committed, Applied: t.appliedQueries(), Footprints: t.footprints(), PendingQuery: l.Target.Pending,
		Consumers: target.JudgedConsumers(l.Target), EventReader: j.eventReader, OrderFinder: t.orderFinder, Recorder: t.recorder, Notes: t.notes, Uptime: t.health.Uptime,
		Names: t.commitLog.Names, Operations: t.commitLog.Operations, Commits: t.commitLog, GivesUpQuery: l.Target.Limits.GivesUp,
		DeadLetterQueues: l.Target.Limits.DeadLetterQueues(), BuiltinConsumerQueue: target.BrokerLayout(l.Target).BuiltinConsumerQueue,
		OldRows: t.used.rows, StuckCount: t.used.stuckCount,
		State: ledger.NewStateReader(t.stateQueries()), Handlers: l.Target.Handlers, Noun: l.Stack.Broker.Descriptor().Noun,
	})
	for _, d := range l.TestedDestinations() {
		t.ledgers.AddDestination(d)
	}
	t.cluster = &failover.Cluster{Config: failover.Config{DB: t.db, Board: t.proxyBoard, Instances: g, Ledgers: t.ledgers, Commits: t.commitLog, Recorder: t.recorder}}
	t.prober.Leases = t.newLeaseGuard()
	if t.isOnClock {
		t.skipper = skipper.New(skipper.Config{
			Choice: j.clockChoice, HasSkippedBefore: t.isInStandingSystem, AreFaultsWaiting: func() bool { return t.nemesis.AreFaultsWaiting() }, IsDelayingPublish: t.isDelayingPublish,
			MayStopProcesses: t.live == nil && !pausesProcess(t.scenario),
			Stack:            l.Stack, Stream: t.stream, Board: t.proxyBoard, Instances: g, Recorder: t.recorder, Uptime: t.health.Uptime, Leases: t.prober.Leases,
		})
	}
	t.nemesis = nemesis.New(nemesis.Config{
		FailOver: t.cluster.FailOver, PassTime: t.passTime, Skipper: t.skipper,
		Limits: t.limits, TotalWorkloadPause: t.scenario.Pause(), TargetExitsOnError: l.Target.Limits.ExitsOnError || holdsTransactionLong(t.scenario), PublisherRole: target.PublisherRole(l.Target),
		Board: t.proxyBoard, Instances: g, Health: t.health, Recorder: t.recorder, BackendMonitor: t.connections, WorkloadProgress: progress,
		Stack: l.Stack, DB: t.db, Stream: t.stream,
	})
	if t.route != nil {
		t.nemesis.CopyState = t.copyState
	}
	t.drain = drain.New(drain.Config{
		Limits: t.limits, PublisherRole: target.PublisherRole(l.Target), Probe: t.prober.Probe, ReadLeases: t.prober.Leases.Read, OnWait: t.options.OnWait, OnWork: t.options.OnWork,
		ShouldSkipWaitBetweenSteps: progress.ShouldSkipNextWait, Board: t.proxyBoard, Stream: t.stream, Instances: g, Health: t.health, Recorder: t.recorder,
		Ledgers: t.ledgers, Connections: t.connections, Skipper: t.skipper, Log: l.Log,
		ShortensWaitsAt: func(o outlook.Outlook) bool { return t.options.ShortensWaitsAt(o, t.isInStandingSystem) },
	})
	if !t.limits.HasFaults {
		t.cannotConnect = j.cannotConnect
	}
	if !hasPlainSetup(t.scenario) {
		t.health.TolerateTargetErrors()
		t.drain.CannotBeJudged = func([]properties.Event, bool) bool { return t.isTurnedAway.Load() }
	} else if j.cannotBeJudged != nil && !t.limits.HasFaults && len(t.scenario.Operations()) == 0 { // the check knows only placed orders
		t.drain.CannotBeJudged = func(events []properties.Event, relaysAreIdle bool) bool {
			seen := t.notes.Observations()
			seen.RelaysAreIdle = relaysAreIdle
			return j.cannotBeJudged(events, seen)
		}
	}
	if isEnough := t.options.IsEnough; isEnough != nil {
		t.drain.CannotBeJudged = func(events []properties.Event, _ bool) bool { return isEnough(events) }
	}
	t.workload = workload.New(workload.Config{
		AwaitAppRecovery: t.cluster.AwaitAppRecovery, AwaitWorkOfRequest: t.sender.restAndCount, Operations: l.Target.Operations, PublisherRole: target.PublisherRole(l.Target),
		Scenario: t.scenario, Limits: t.limits, WaitForFirstPoll: t.waitsForFirstPoll(),
		PendingQuery: l.Target.Pending, CommitStyle: j.commitStyle, UsualCommitStyle: j.usualStyle, Progress: progress, Drain: t.drain, OnWork: t.options.OnWork, DB: t.db, Board: t.proxyBoard,
		Instances: g, Health: t.health, Recorder: t.recorder, Ledgers: t.ledgers, Commits: t.commitLog, Connections: t.connections,
	})
	p := t.prober
	p.PlaceOrder, p.DB, p.Commits, p.Nemesis, p.Recorder = t.workload.PlaceExtraOrder, t.db, t.commitLog, t.nemesis, t.recorder
	p.AgeServices, p.Skipper, p.Ledgers = t.ageServices, t.skipper, t.ledgers
	t.createAlarmWatcher()
	if t.options.IsRecheck && j.startedTrialCount%2 == 1 {
		t.workload.StepDelay = recheckStepDelay
	}
}

// waitsForFirstPoll is false for a traced route without a relay, which would wait in vain, and on the real clock.
func (t *trial) waitsForFirstPoll() bool {
	if t.options.Origins != nil && t.route != nil && !t.route.HasRelay() {
		return false
	}
	return t.options.WaitForFirstPoll || !t.limits.HasFaults || t.launcher.Target.Relay.Every > 0
}

func pausesProcess(s scenario.Scenario) bool {
	return slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Do == faults.Pause })
}

// holdsTransactionLong reports whether the harness may make a call time out. A process that exits then has a reason to.
func holdsTransactionLong(s scenario.Scenario) bool {
	return slices.ContainsFunc(s.All(), func(segment scenario.Segment) bool {
		return slices.ContainsFunc(segment.Workload, func(step scenario.Step) bool { return step.Open+step.Blocked > 0 })
	})
}
