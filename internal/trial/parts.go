package trial

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/drain"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// recheckStepDelay is an extra wait before each order, about as long as a few polls of a relay. Only every second
// recheck trial uses the delay. The delay exposes a violation that depends on how soon an order follows a process
// start or a fault. Such a violation can happen ten times in a row on one machine, and never on a faster or a
// slower machine.
const recheckStepDelay = 150 * time.Millisecond

// createParts creates the components of the trial that need no server, such as the recorder. The history's clock
// starts here.
func (t *trial) createParts(ctx context.Context, j *Job) (err error) {
	l, planned := j.launcher, t.scenario.AllFaults()
	t.launcher = l
	t.policy = wait.Policy{
		DeliveryDeadline: history.Promise{Polls: l.Target.Drain.Polls, Time: l.Target.Drain.Time()}, LongestOutage: nemesis.LongestOutage(planned),
		HasFaults: len(planned) > 0, IsRecheck: t.options.Recheck, FullAckWait: t.options.FullAckWait, IsDryRun: t.dryRun != nil,
	}
	if t.policy.IsDryRun || j.unreadable != nil && !t.policy.HasFaults {
		t.notes = &notes.Collector{IsDryRun: t.policy.IsDryRun}
	}
	t.orders = manifest.NewOrderFinder(slices.Concat(t.scenario.Orders()))
	t.rec = recorder.New(j.events, t.orders, l.PublisherRole(), time.Now)
	consumers, _ := l.Consumers()
	t.commits = &ledger.CommitLog{OrderTable: ledger.OrderTable(l.Target.Committed), Consumers: consumers, Recorder: t.rec}
	t.instances, err = target.NewGroup(ctx, l.Target.App)
	return err
}

// connectParts creates the components that need the trial's database or stream, and passes each component its
// dependencies.
func (t *trial) connectParts(j *Job) {
	l, baseline, progress := t.launcher, cmp.Or(t.baseline, &properties.Baseline{}), &workload.Progress{}
	brokerTraits := l.Stack.Broker.Descriptor()
	if brokerTraits.HasStreams {
		t.notes.SetSubjects(t.stream.Topics())
	}
	t.rec.ReportPublishesTo(t.stream)
	t.board = wire.New(wire.Options{
		Observe: func(o wire.Observation) {
			t.notes.AddPublishedMessage(o)
			t.rec.Observe(o)
		},
		Fired:    func(f wire.Firing) { t.nemesis.OnFaultFired(f) },
		Released: func(f wire.Firing) { t.nemesis.OnHoldReleased(f) },
		Log:      l.Log,
	})
	t.health = nemesis.NewHealth(t.rec, t.instances, t.notes.CollectErrorInDryRun)
	g := t.instances
	g.Board, g.Record, g.Health, g.HasFaults, g.Log = t.board, t.rec.Add, t.health, t.policy.HasFaults, l.Log
	t.connections = &connections.Monitor{DB: t.db, Broker: l.Stack.Broker, Board: t.board, Instances: g, Recorder: t.rec, Log: l.Log}
	consumers, appliedQuery := l.Consumers()
	t.ledgers = ledger.NewReader(ledger.Config{
		DB: t.db, Stream: t.stream, CommittedQuery: l.Target.Committed, AppliedQuery: appliedQuery, PendingQuery: l.Target.Pending,
		Consumers: consumers, EventReader: j.events, OrderFinder: t.orders, EventsPerOrder: baseline.Each, Recorder: t.rec, Notes: t.notes,
	})
	t.nemesis = nemesis.New(nemesis.Config{
		Policy: t.policy, WorkloadWaitTime: t.scenario.Pause(), ExitsOnError: l.Target.Limits.ExitsOnError, PublisherRole: l.PublisherRole(),
		Board: t.board, Instances: g, Health: t.health, Recorder: t.rec, BackendMonitor: t.connections, WorkloadProgress: progress,
	})
	t.drain = drain.New(drain.Config{
		Policy: t.policy, PublisherRole: l.PublisherRole(), ConnectsOnDemand: brokerTraits.ConnectsOnDemand, ConsumerApplyDelay: baseline.Later,
		SkipsNextWait: progress.SkipsNextWait, Board: t.board, Stream: t.stream, Instances: g, Health: t.health, Recorder: t.rec,
		Ledgers: t.ledgers, Connections: t.connections, Log: l.Log,
	})
	if j.unreadable != nil && !t.policy.HasFaults {
		t.drain.CannotBeJudged = func(events []properties.Event, idle, resting bool) bool {
			seen := t.notes.Observations()
			seen.RelaysAreIdle, seen.RelaysIdleWithoutConnecting = idle, resting
			return j.unreadable(events, seen)
		}
	}
	t.workload = workload.New(workload.Config{
		Scenario: t.scenario, Policy: t.policy, WaitForFirstPoll: t.options.WaitForFirstPoll || !t.policy.HasFaults,
		PendingQuery: l.Target.Pending, CommitStyle: j.commitStyle, Progress: progress, Drain: t.drain, DB: t.db, Board: t.board,
		Instances: g, Health: t.health, Recorder: t.rec, Ledgers: t.ledgers, Commits: t.commits, Connections: t.connections,
	})
	if t.options.Recheck && j.trials%2 == 1 {
		t.workload.StepDelay = recheckStepDelay
	}
}
