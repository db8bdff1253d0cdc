package trial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/alarm"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/drain"
	"github.com/outboxtest/outboxtest/internal/trial/failover"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/scheduler"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// trial is one execution of one scenario. The type only calls its components in the right order. The file parts.go
// creates these components.
type trial struct {
	scenario    scenario.Scenario
	baseline    *properties.Baseline // may be nil
	options     Options
	route       *route.Route // nil unless the orders are requests of a route
	sender      *sender
	dryRun      *dryRun // nil in a trial that will be judged
	live        *Live   // nil unless the caller operates the trial
	watcher     Watcher // may be nil
	limits      outlook.Limits
	orderFinder *manifest.OrderFinder
	cancel      context.CancelCauseFunc // ends the context of the whole trial

	cannotConnect func([]properties.Event, faults.Role) bool // nil in a trial with faults
	loginWatcher  *loginWatcher                              // nil once the run has chosen its password method
	isTurnedAway  atomic.Bool                                // PgBouncer has refused a role's connection for good

	launcher    *target.Launcher
	db          database.Database
	used        *usedDatabase
	stream      broker.Stream
	proxyBoard  *wire.Board
	recorder    *recorder.Recorder
	notes       *notes.Collector // may be nil
	instances   *target.Group
	health      *nemesis.Health
	nemesis     *nemesis.Nemesis
	workload    *workload.Workload
	drain       *drain.Drain
	prober      *prober
	alarm       *alarm.Watcher // nil if the manifest has no alarm
	cluster     *failover.Cluster
	ledgers     *ledger.Reader
	commitLog   *ledger.CommitLog
	connections *connections.Monitor
	skipper     *skipper.Skipper // nil unless isOnClock is true
	isOnClock   bool

	system       *system
	boardOptions wire.Options
	// keepsSystem means that the trial tries to leave its system standing. isInStandingSystem means that an earlier trial has.
	keepsSystem, isInStandingSystem bool
	// inherited lists the instances whose processes the trial has taken over.
	inherited []*target.Instance
	// isAtRest is true once the last wait has shown what became of each event, and the target has nothing left to do.
	isAtRest bool

	// trafficOrders are the tokens for the orders that go on while a poison event waits for the alarm.
	trafficOrders      []string
	placedTrafficCount int

	scheduler       scheduler.Scheduler
	hasInspectedRun atomic.Bool

	endSlowPace func()
	// publishHeld is closed while [trial.delayPublishes] holds a publish back.
	publishHeld atomic.Pointer[<-chan struct{}]

	segmentIndex      int    // the segment that is being played
	segmentSkipReason string // why the remaining segments were skipped; empty if no segment was skipped
	// isDrainResultRecorded is true if a segment failed to drain, and the history already has the result of that wait as
	// evidence. The later segments are then skipped.
	isDrainResultRecorded bool
}

// run starts the target, places the orders, waits for the outbox, stops the target and reads the ledgers. When run
// returns, every process of the target is dead and every connection is closed, or else the system is suspended.
func (t *trial) run(ctx context.Context, logs string) error {
	t.recordHistoryHeader()
	t.instances.WatchesForks.Store(t.isBaselineOfRoute())
	err := t.runWithTargetProcesses(ctx, logs, func(ctx context.Context) error {
		if t.live != nil {
			return t.live.play(ctx, t)
		}
		defer t.startControls(ctx)()
		if t.dryRun != nil {
			return t.playDryRun(ctx)
		}
		t.endSlowPace = func() {}
		defer func() { t.endSlowPace() }()
		// The roles start and the orders are placed. Meanwhile the proxies and the nemesis inject the faults.
		if err := t.playSegments(ctx); err != nil || t.segmentSkipReason != "" {
			return err
		}
		if err := t.sender.finish(ctx); err != nil {
			return err
		}
		if complete, err := t.awaitFinalDrain(ctx); err != nil || !complete {
			return err
		}
		return t.awaitReplicationSlotEvidence(ctx)
	})
	if err != nil || t.live != nil {
		return err
	}
	t.recordUnfiredFaults()
	// A backend can commit after its client has died, so the ledgers are read only when no transaction is open.
	if err := t.connections.AwaitNoOpenTransactions(ctx); err != nil {
		return err
	}
	if err := t.ledgers.ReadFinal(ctx); err != nil {
		return err
	}
	if err := t.ledgers.CheckTablesOfOperations(ctx, t.launcher.Target.Manifest); err != nil {
		return err
	}
	if t.recordUnrefusedPoison(); !t.limits.HasFaults && t.dryRun == nil && t.route == nil {
		if err := t.ledgers.RecordSecondWitness(ctx); err != nil {
			return err
		}
	}
	return t.commitLog.Record(ctx, t.ledgers)
}

// runWithTargetProcesses prepares the target's processes, arms the faults, and calls play. It then stops or suspends the processes.
func (t *trial) runWithTargetProcesses(ctx context.Context, logs string, play func(context.Context) error) (err error) {
	if t.isInStandingSystem {
		t.takeOver()
	}
	stopNemesis := t.nemesis.Start(ctx)
	defer func() {
		stopNemesis() // the nemesis stops first, or it would restart the processes that are killed now
		if t.system.isRunning = err == nil && t.suspendForNextTrial(ctx); !t.system.isRunning {
			err = errors.Join(err, t.instances.Stop(), t.options.Origins.End())
		}
		t.workload.Wait()
		t.scheduler.Wait()
		t.cluster.StopFollowing()
		t.skipper.Close()
	}()
	if err := t.addInstances(logs); err != nil {
		return err
	}
	if err := t.options.Origins.Prepare(t.launcher, t.instances); err != nil {
		return err
	}
	if err := t.cluster.PrepareDatabase(ctx, t.scenario.AllFaults()); err != nil {
		return err
	}
	if err := t.cluster.StartStandby(ctx, t.scenario.Faults); err != nil {
		return err
	}
	if err := t.proxyBoard.ScheduleFaults(t.scenario.Faults); err != nil {
		return fmt.Errorf("arm the faults: %w", err)
	}
	t.proxyBoard.Resume()
	defer t.startScheduler(ctx)()
	err = t.playWatched(ctx, play)
	if t.skipper.Check(); err != nil {
		return err
	}
	return t.connections.RecordUnproxiedConnections(ctx)
}

// addInstances gives a system that may be kept the instances that later trials need too.
func (t *trial) addInstances(logs string) error {
	if t.isInStandingSystem {
		return nil
	}
	own := target.InstanceCountByRole(t.launcher.Target, t.scenario)
	if !t.keepsSystem {
		return t.launcher.AddInstancesToGroup(t.instances, t.scenario, own, t.db, t.stream, logs)
	}
	all := target.MostInstancesByRole(t.launcher.Target, t.scenario, ContestRelays)
	if err := t.launcher.AddInstancesToGroup(t.instances, t.scenario, all, t.db, t.stream, logs); err != nil {
		return err
	}
	return t.instances.UseOnly(own, func(faults.Instance) bool { return false })
}

// awaitReplicationSlotEvidence waits until the history has enough data to judge the replication slot properties that the
// target claims.
func (t *trial) awaitReplicationSlotEvidence(ctx context.Context) error {
	claims := t.launcher.Target.Claims
	if !t.limits.HasFaults && slices.Contains(claims, properties.PositionNeverPassesDelivery) {
		if err := t.drain.AwaitConfirmedWALPosition(ctx); err != nil {
			return err
		}
	}
	if db, ok := t.db.(database.Slotted); ok && slices.Contains(claims, properties.WALIsBounded) {
		return t.drain.AwaitReplicationSlots(ctx, db, db.AdvanceLog)
	}
	return nil
}

// awaitFinalDrain waits for the outbox to drain after the last segment, and records the result.
func (t *trial) awaitFinalDrain(ctx context.Context) (complete bool, err error) {
	result, complete, err := t.drain.WaitAtEnd(ctx)
	if err != nil {
		return false, err
	}
	t.isAtRest = IsAtRest(result, complete, t.prober.HasRestarted)
	if t.isBaselineOfRoute() {
		result.Pools, result.Replicas = strings.Join(t.instances.ConsumersWithPool(), " "), strings.Join(t.instances.Replicas(), " ")
	}
	t.recordDrain(result)
	return complete, t.readAlarmAfterDrain(ctx, complete)
}

// isBaselineOfRoute reports whether the plan needs to know the pools and the replicas of this trial.
func (t *trial) isBaselineOfRoute() bool { return t.route != nil && !t.limits.HasFaults }

// IsAtRest reports whether the last wait has shown that the target has nothing left to do. After a probe's restart, no process
// remembers what is missing.
func IsAtRest(last properties.Drain, isComplete, hasProbeRestarted bool) bool {
	isForgotten := last.Basis != properties.BasisNone && hasProbeRestarted
	isOver := isComplete || last.Basis == properties.BasisPendingZero || isForgotten
	return isOver && last.Restless+last.Requeued == ""
}

// recordDrain records how the trial's last wait for the outbox ended.
func (t *trial) recordDrain(result properties.Drain) {
	t.recorder.Add(properties.Event{Kind: properties.KindDrain, Drain: &result})
}

// recordHistoryHeader records the first event of the history, which describes the trial.
func (t *trial) recordHistoryHeader() {
	m := t.launcher.Target
	head := &properties.Trial{
		Version: properties.Version, Target: m.Name, Consumers: t.ledgers.Consumers, Claims: manifest.PropertyClaims(m.Claims), Promise: t.limits.DeadlineForProof(),
		OrderTable: t.commitLog.OrderTable, Pending: t.ledgers.CountsPending(), Baseline: t.baseline,
		Waits: &t.limits.Waits, Contest: isContest(m, t.scenario), Sequences: t.scenario.Sequences,
		Slow: t.scenario.HasSlowPace(), Unordered: m.Limits.Ordering != "", TransactionTimeout: t.launcher.TransactionTimeout,
	}
	if d := t.launcher.Stack.Broker.Descriptor(); d.IsFinal {
		head.Destination = d.Kind
	}
	head.Database = databases.UnlessDefault(t.launcher.Stack.Database.Descriptor().Kind)
	head.Outbox, head.LearnedOutbox = m.OutboxTables(), t.options.Learned.Outbox
	head.GivesUp, head.DeadLetterQueues = m.Limits.GivesUp != "", m.Limits.DeadLetterQueues()
	head.Destinations, head.Called = t.describeDestinations(), t.describeCalled()
	head.Alarm = alarm.Describe(m.Manifest, t.watchesAlarm())
	head.Schedule = t.describeSchedule()
	if t.writeRolesToHeader(head); t.route != nil {
		head.Unstored, head.JobLibrary = t.route.Unstored, t.route.JobLibrary()
	}
	if h := m.Handlers; h != nil {
		head.Handlers, head.Footprints = h.Names, h.Effects
		head.EffectQuery = h.Applied + strings.Join(slices.Sorted(maps.Values(h.Effects)), ", ")
	}
	WriteScenarioToHeader(head, t.scenario)
	t.recorder.Add(properties.Event{Kind: properties.KindTrial, Trial: head})
}

// WriteScenarioToHeader writes the scenario's orders and faults into head, the first event of a history.
func WriteScenarioToHeader(head *properties.Trial, s scenario.Scenario) {
	head.Orders, head.Aborts = s.Orders()
	head.Route, head.Poison, head.Faults = s.Route, s.PoisonOrders(), nil
	for _, f := range s.AllFaults() {
		head.Faults = append(head.Faults, f.String())
	}
}

// finishHistory records the end of the trial and returns the history. In the result, each order is identified by
// its token, such as "o1".
func (t *trial) finishHistory() []properties.Event {
	if limit := t.recorder.ReachedLimit(); limit > 0 {
		t.recorder.AddProblem(fmt.Sprintf("the links carried more than %d messages: the history lacks the later ones", limit))
	}
	t.recorder.Add(properties.Event{Kind: properties.KindEnd})
	events := slices.Clip(t.recorder.History()) // the recorder of a standing system goes on
	WriteScenarioToHeader(events[0].Trial, t.scenario)
	events[0].Trial.Orders = slices.Concat(withOperations(events[0].Trial.Orders, t.commitLog.Operations), t.trafficOrders[:t.placedTrafficCount], t.prober.PlacedOrders)
	for _, e := range events {
		t.ledgers.ResolveOrderTokens(e)
		t.describeCallOfRoute(e)
	}
	return events
}

// withOperations returns the orders, each followed by the tokens of the operations that were called on it.
func withOperations(orders []string, operations *ledger.Operations) (tokens []string) {
	for _, order := range orders {
		tokens = append(append(tokens, order), operations.Tokens(order)...)
	}
	return tokens
}
