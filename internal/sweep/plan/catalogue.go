package plan

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// These are all durations that the rows of the catalogue use.
const (
	// outageDuration is long enough to use up five retries that are one second apart. After the outage, a client
	// with exponential backoff may wait up to the length of the outage before it retries.
	outageDuration = 8 * time.Second
	// longerThanCommonTimeout is just over five seconds. Five seconds is a common timeout for a call, a flush or a
	// lock. Many relays also look back five seconds for late commits.
	longerThanCommonTimeout = 5500 * time.Millisecond
	// slowEffectDelay is how long one effect is delayed, so that the consumer can finish other messages first.
	slowEffectDelay = 1500 * time.Millisecond
	// jobStartTime is how long a job may work before SIGTERM comes. It has usually loaded its data and begun its long part by then.
	jobStartTime = 250 * time.Millisecond
	// takeoverTime is how long a pause continues after the paused instance's lease has expired. Another instance
	// takes over the work in this time.
	takeoverTime = 2 * time.Second
	// longerThanCommonLease is just over an hour, after which common job queues give up a dead worker's claim.
	longerThanCommonLease = 65 * time.Minute
)

// minOrdersToRevealStuckRole is the minimum number of orders in a cell whose fault may stop an instance permanently, or let
// another instance overtake it. Only orders that come after the fault can reveal these problems.
const minOrdersToRevealStuckRole = 3

// These are the names of the special fault-free runs in the [Catalogue].
const (
	RunOverlap          = "overlap"
	RunCrossed          = "crossed"
	RunSameCustomer     = "rivals"
	RunFirstOrders      = "firsts"
	RunConcurrentOrders = "together"
)

// These are the names of the rows that [cellsOfHandlers] tells apart.
const (
	rowOfWaitingEvent   = "waiting-event-outage"
	rowOfConsumerOutage = "consumer-outage"
)

// Catalogue returns the table of the extra fault-free runs and the long faults, such as outages, that a sweep
// tests. To extend the table, add a row here, add the row's mutant and twin to the tests, and run "go test
// ./internal/sweep/plan -update".
func Catalogue() []Row {
	return []Row{{
		Name:     RunOverlap,
		Reason:   "Two transactions overlap, and the one with the lower id commits later. A relay that remembers the last id never reads that row.",
		Workload: withTwoApps(placeOrderStep(1), scenario.Step{Overlap: []scenario.Order{numberedOrder(2), numberedOrder(3)}}),
		Cells:    AtEachExchange,
		Mutant:   "last-id-cursor", Twin: "polling",
	}, {
		Name: RunCrossed,
		Reason: "Two transactions get their transaction numbers in one order and their outbox ids in the other, and the lower id commits later. " +
			"A relay that remembers the last id loses that event, even if it stays below the oldest running transaction.",
		Workload: withTwoApps(placeOrderStep(1), scenario.Step{Overlap: []scenario.Order{numberedOrder(2), numberedOrder(3)}, Crossed: true}),
		Mutant:   "relay-remembers-an-id-below-the-horizon", Twin: "polling",
	}, {
		Name: RunSameCustomer,
		Reason: "Two orders of one customer overlap. An app that numbers a customer's events, or reads a row and writes it back, may use one value twice. " +
			"An order that waits for the other's lock is kept waiting: an app that then gives up on the event must not commit the order.",
		Workload: withTwoApps(placeOrderStep(1), scenario.Step{Overlap: []scenario.Order{numberedOrder(2), {Order: numberedOrder(3).Order, Customer: numberedOrder(1).Customer}}, Blocked: longerThanCommonTimeout}),
		Mutant:   "app-gives-up-on-its-event", Twin: "polling",
	}, {
		Name:     RunFirstOrders,
		Reason:   "The first two orders of one customer overlap on empty tables. Both may have to create the same row, such as a counter.",
		Workload: withTwoApps(scenario.Step{Overlap: []scenario.Order{numberedOrder(1), numberedOrder(2)}}),
		Mutant:   "app-skips-a-locked-counter", Twin: "app-creates-its-counter",
	}, {
		Name: RunConcurrentOrders,
		Reason: "One app gets two orders at once. Requests that share a connection share a transaction, " +
			"and an app that takes a pooled connection for each statement may get the connection of another transaction.",
		Workload: concurrentRequests,
		Cells:    InSharedTransactions,
		Mutant:   "app-shares-a-connection", Twin: "polling",
	}, {
		Name:   "broker-outage",
		Reason: "A relay that counts its attempts runs out of retries. It then deletes the event, sets it aside, or skips it for ever.",
		Anchor: FirstPublishes,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Cut, Lasts: faults.TheFirstRetries}},
		Mutant: "relay-counts-its-tries", Twin: "relay-doubles-its-pauses", IsQuick: true,
	}, {
		Name:   "long-broker-outage",
		Reason: "A relay whose retries take minutes runs out of them. Only a clock that skips can afford this cell.",
		Anchor: FirstPublishes,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Cut, Lasts: faults.TheRetries}},
		Mutant: "relay-retries-for-minutes", Twin: "relay-retries-for-ever", IsQuick: true,
	}, {
		Name:   rowOfWaitingEvent,
		Reason: "The publisher loses its database while an event waits there. A loop that counts its failed polls ends, although its process looks healthy.",
		Anchor: EventStored,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Postgres, Lasts: faults.TheFirstRetries}},
		Mutant: "relay-counts-its-failed-polls", Twin: "polling", IsQuick: true, HasOneOrderInQuick: true,
	}, {
		// This row skips an app that publishes its own events, because such an app could not accept any order
		// during the outage.
		Name: "relay-postgres-outage",
		Reason: "The relay cannot mark what it has published. " +
			"If the publish fails too, the event needs the loop that schedules retries, and that loop may have ended.",
		Anchor: FirstPublish,
		Faults: []Injection{
			{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Postgres, Duration: outageDuration, OnlyIf: IsRelay},
			{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Postgres, Duration: outageDuration, OnlyIf: IsRelay, ExtraFaultAtAnchor: faults.Cut},
		},
		Mutant: "relay-loses-its-reaper", Twin: "relay-keeps-its-reaper",
	}, {
		Name: rowOfConsumerOutage,
		Reason: "Without Postgres or its receiver, a consumer that returns each message at once uses up its deliveries. " +
			"Without the broker, a client that counts its attempts to connect stops, and reports nothing.",
		Anchor: FirstOutputs,
		Faults: []Injection{
			{Run: RunStepwise, FaultKind: faults.Cut, Duration: outageDuration},
			{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Broker, Duration: outageDuration},
			{Run: RunStepwise, FaultKind: faults.Cut, Lasts: faults.TheFirstRetries, OnlyIf: OwnConsumer},
			{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Broker, Lasts: faults.TheFirstRetries, OnlyIf: OwnConsumer},
		},
		Mutant: "consumer-has-five-deliveries", Twin: "consumer-acknowledges-each", IsQuick: true, HasOneOrderInQuick: true,
	}, {
		Name:   "long-consumer-outage",
		Reason: "A job whose attempts take minutes runs out of them, and stays among the failed ones. Only a clock that skips can afford these cells.",
		Anchor: FirstOutputs,
		Faults: []Injection{
			{Run: RunStepwise, FaultKind: faults.Cut, Lasts: faults.TheRetries, OnlyIf: HeldWithoutTimer},
			{Run: RunStepwise, FaultKind: faults.Cut, Server: faults.Broker, Lasts: faults.TheRetries, OnlyIf: HeldWithoutTimer},
		},
		Mutant: "worker-retries-for-minutes", Twin: "worker-retries-for-ever", IsQuick: true, HasOneOrderInQuick: true,
	}, {
		Name: "regrouped-batch",
		Reason: "A message returns together with later ones, and the rest of that batch returns without it. " +
			"A consumer that recognizes a whole batch, or its first or last message, applies one twice or skips the others.",
		Anchor: TwoAcks, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Kill, Delay: longerThanCommonTimeout, KillsAfterNext: true, OnlyIf: OwnConsumer}},
		Mutant: "worker-remembers-its-batches", Twin: "worker-remembers-its-events", IsQuick: true,
	}, {
		Name: "held-backlog",
		Reason: "A backlog grows while the consumer starts again. It then takes all of it at once, and dies. " +
			"Code that takes back only the first message of a dead consumer loses the others.",
		Anchor: TwoAcks, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{{Run: RunBatch, FaultKind: faults.Kill, KillsBeforeNext: true, OnlyIf: ReclaimsByItself}},
		Mutant: "reader-takes-back-one", Twin: "reader-takes-back-all", IsQuick: true,
	}, {
		Name:   "claim-outage",
		Reason: "The event is claimed and not finished. It needs the loop that frees old claims, and that loop may have ended during the outage.",
		Anchor: ClaimCommit,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Cut, Duration: outageDuration}},
		Mutant: "relay-loses-its-reaper", Twin: "relay-keeps-its-reaper",
	}, {
		Name:   "expired-claim",
		Reason: "A handler's effect is committed and its event is still claimed. Nothing is missing, and the handler runs again only when the claim has expired.",
		Anchor: UnmarkedEffect,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Kill, ElapseBefore: longerThanCommonLease}},
		Mutant: "handler-runs-again-after-its-lease", Twin: "handler-remembers-its-events",
		IsQuick: true, HasAllCellsInQuick: true, // each cell tests another handler
	}, {
		Name:   "slow-publish",
		Reason: "A relay that gives the broker one second, as with flush(1.0), and ignores the result marks an event that is only in its memory.",
		Anchor: FirstAckedPublish,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Kill, Delay: longerThanCommonTimeout}},
		Mutant: "flush-cut-short", Twin: "polling", IsQuick: true,
	}, {
		Name:   "slow-route",
		Reason: "The consumer creates the queue or the stream, and the first event comes before it. A relay that does not notice an unroutable message marks an event that the broker has dropped.",
		Anchor: FirstRoute,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Kill, Delay: longerThanCommonTimeout}},
		Mutant: "unroutable-as-sent", Twin: "polling-own-queue", IsQuick: true,
	}, {
		Name:   "slow-effect",
		Reason: "A consumer that works on several messages at once, and acknowledges all up to a later one or commits its offset, loses the delayed message.",
		Anchor: FirstEffects,
		Faults: []Injection{{Run: RunBatch, FaultKind: faults.Kill, Delay: slowEffectDelay, AddsAutoCommitInterval: true}},
		Mutant: "consumer-acknowledges-all-before", Twin: "consumer-acknowledges-each", IsQuick: true,
	}, {
		Name: "long-transaction",
		Reason: "The first order's transaction has been open for long when the second order comes, and it commits last. " +
			"A relay that looks back a few seconds for late commits, or stays that far behind the clock, skips the first order.",
		Anchor: LateCommit,
		Faults: []Injection{{Run: RunOverlap, FaultKind: faults.Hold, TxOpenTime: longerThanCommonTimeout}},
		Mutant: "relay-looks-back", Twin: "polling",
	}, {
		Name:   "lingering-session",
		Reason: "A dead process's session may hold an advisory lock or a slot outside any transaction, which the wire does not always show. The restarted process must ask again.",
		Anchor: EventInProgress, HasManyCellsPerRole: true, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Kill, Restart: faults.BackendsLinger, OnlyIf: FirstOfRole}},
		Mutant: "relay-asks-once-to-lead", Twin: "relay-asks-again-to-lead", IsQuick: true,
	}, {
		Name:   "pause",
		Reason: "The instance's lease expires, and another instance takes the work. An instance without a fence then does the work a second time.",
		Anchor: EventInProgress, HasManyCellsPerRole: true, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Pause, Duration: takeoverTime, AddsLeaseTime: true}},
		Mutant: "consumer-has-no-fence", Twin: "consumer-has-a-fence",
	}, {
		Name:   "pause-one-relay",
		Reason: "Another relay takes the row meanwhile, or publishes the customer's next event first.",
		Anchor: EventInProgress, HasManyCellsPerRole: true, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{{Run: RunReplicas, FaultKind: faults.Pause, Duration: takeoverTime, AddsLeaseTime: true, OnlyIf: IsRelay}},
		Mutant: "relay-leases", Twin: "relay-takes-turns",
	}, {
		Name: "stop",
		Reason: "In the batch run the role holds more events than the one it works on, and its shutdown code may mark them as done. " +
			"A relay that reads a slot handles a batch from before its start with other code, so it is also stopped in the stepwise run.",
		Anchor: EventInProgress, HasManyCellsPerRole: true, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{
			{Run: RunBatch, FaultKind: faults.Stop},
			{Run: RunStepwise, FaultKind: faults.Stop, OnlyIf: Streaming},
		},
		Mutant: "relay-marks-when-it-is-stopped", Twin: "relay-rolls-back-when-it-is-stopped",
	}, {
		Name:   "stop-at-work",
		Reason: "A deploy interrupts a job after its claim. The worker may take that for the job's own failure, and end the job for good.",
		Anchor: JobAtWork,
		Faults: []Injection{{Run: RunStepwise, FaultKind: faults.Stop, Delay: jobStartTime}},
		Mutant: "worker-fails-an-interrupted-job", Twin: "worker-returns-an-interrupted-job",
	}, {
		Name:   "silence",
		Reason: "Any call may lack a timeout. A client without one waits for ever on a connection that carries nothing.",
		Anchor: EachCall, HasManyCellsPerRole: true, MinOrders: minOrdersToRevealStuckRole,
		Faults: []Injection{
			{Run: RunStepwise, FaultKind: faults.Silence},
			{Run: RunStepwise, FaultKind: faults.Silence, FiresWhileIdle: true},
		},
		Mutant: "relay-has-no-timeout", Twin: "relay-counts-on-tcp",
	}}
}

// withTwoApps returns a workload that needs two instances of the app.
func withTwoApps(steps ...scenario.Step) func(TargetShape) []scenario.Step {
	return func(s TargetShape) []scenario.Step {
		if !s.CanRunTwoApps {
			return nil
		}
		return steps
	}
}

// concurrentRequests returns a workload that sends four pairs of concurrent orders to one app. In the first pair,
// the second order arrives at the first order's first write. In the other pairs, it arrives after the first
// order's first, second or third request. These requests are usually BEGIN, the insert of the order, and the
// insert of the event.
func concurrentRequests(s TargetShape) []scenario.Step {
	if !s.TakesConcurrentOrders {
		return nil
	}
	steps, first := []scenario.Step{placeOrderStep(1)}, placeOrderStep
	if s.CanRollBackOrders { // if two orders share a transaction, one order's rollback also undoes the other order
		steps, first = append(steps, abortOrderStep(1)), abortOrderStep
	}
	for after := range 4 {
		i := 2 + 2*after
		steps = append(steps, scenario.Step{Together: []scenario.Step{first(i), placeOrderStep(i + 1)}, After: after})
	}
	return steps
}
