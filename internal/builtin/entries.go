package builtin

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/builtin/mutants/ackbeforeapply"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/anystatus"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/brokeriddeduplication"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/cancelwithoutevent"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/checkwithoutlock"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/confirminsidetransaction"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/confirmonlyown"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/confirmwhilepublishing"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/continuesafterdeadlock"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/effectoutsidemark"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/effectoutsidetransaction"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/errorswallowed"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/eventforeachretry"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/flushcutshort"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/handlebeforecommit"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/handlererrorswallowed"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/lastidcursor"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/markbeforehandlers"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/markbeforepublish"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/markbeforetransaction"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/newidforeachretry"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/outboxerrorswallowed"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/paythensend"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/positionbeforepublish"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/publishtonoanswer"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/publishwithoutack"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/publishwithoutkey"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/refusedassent"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/retryinmemory"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/savethensend"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/sendinsidetransaction"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/sendthensave"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/shareddeduplication"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/skipfailedpublish"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/slotmadeanew"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/stalesnapshot"
	"github.com/outboxtest/outboxtest/internal/builtin/mutants/unroutableassent"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/binlog"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/cdc"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/handlers"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/shop"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/targets"
)

// These are the names of the properties that the mutants violate.
const (
	noLostEvent  = "no-lost-event"
	noGhostEvent = "no-ghost-event"
	appliedOnce  = "applied-once"
	walIsBounded = "wal-is-bounded"
	noStall      = "no-stall"

	perCustomerOrder            = "per-customer-order"
	positionNeverPassesDelivery = "position-never-passes-delivery"
	oneEventPerChange           = "one-event-per-change"
	everyChangeHasEvent         = "every-change-has-event"
	eventsInOrder               = "events-in-order"
)

// targetEntry describes a [Builtin]. For a mutant, mutatedRoleFunc replaces the reference's function for
// mutatedRole.
type targetEntry struct {
	name, neutralName, expectedViolation, description string
	reference                                         reference // the reference that the target is based on
	mutatedRole                                       string
	mutatedRoleFunc                                   targets.RoleFunc
	// brokerKinds is the list of brokers that the target can run on. Nil means all kinds.
	brokerKinds []string
	// database is set for a mutant whose bug needs one dialect, although its reference runs on all.
	database databases.Kind
	// alarm replaces the reference's alarm.
	alarm *targets.Alarm
	// propertyNotClaimed is a property that the reference claims, but that the mutant violates even without a fault. The
	// mutant does not claim this property. Otherwise the run would stop at that violation and never reach the
	// expected violation.
	propertyNotClaimed string
}

// reference holds the two constructors of a reference outbox: one for the whole target, and one for only its
// roles.
type reference struct {
	newTarget func() targets.Target
	newRoles  func() map[string]targets.RoleFunc
}

// kindsWhere returns the kinds of destination that match.
func kindsWhere(matches func(brokers.Descriptor) bool) (kinds []string) {
	for _, d := range brokers.All() {
		if matches(d) {
			kinds = append(kinds, string(d.Kind))
		}
	}
	return kinds
}

// targetEntries returns all built-in targets. The mutants are grouped by their symptom: lost events, ghost events
// and duplicates. The change data capture targets come last. The numbers in the neutral names have no meaning.
func targetEntries() []targetEntry {
	onPolling := reference{polling.Target, polling.Roles}
	onCDC := reference{cdc.Target, cdc.Roles}
	onBinlog := reference{binlog.Target, binlog.Roles}
	onOwnQueue := reference{polling.OwnQueueTarget, polling.OwnQueueRoles}
	inTransactions := reference{polling.TransactionsTarget, polling.TransactionsRoles}
	onBatches := reference{polling.BatchesTarget, polling.BatchesRoles}
	inOrder := reference{polling.InOrderTarget, polling.InOrderRoles}
	onShop := reference{shop.Target, shop.Roles}
	onHandlers, noBroker := reference{handlers.Target, handlers.Roles}, []string{string(brokers.None)}
	// A target runs on the first broker of its list by default.
	nats, rabbitMQ, kafka, sqs := string(brokers.NATS), string(brokers.RabbitMQ), string(brokers.Kafka), string(brokers.SQS)
	onlyKafka, withBatches, withRouting := []string{kafka}, []string{sqs, rabbitMQ}, []string{nats, rabbitMQ}
	answering := kindsWhere(func(d brokers.Descriptor) bool { return d.IsFinal && len(d.DefaultRefusals) > 0 })
	entries := []targetEntry{
		{
			name: "polling", neutralName: "outbox-52", reference: onPolling,
			description: "polls with FOR UPDATE SKIP LOCKED, waits for the acknowledgement, then marks",
		},
		{
			name: "save-then-send", neutralName: "outbox-17", expectedViolation: noLostEvent,
			description: "the app commits the order and then publishes: a crash between the two loses the event",
			reference:   onPolling, mutatedRole: targets.RoleApp, mutatedRoleFunc: savethensend.App,
		},
		{
			name: "send-then-save", neutralName: "outbox-63", expectedViolation: noGhostEvent,
			description: "the app publishes and then writes the order: a crash between the two leaves an event without an order",
			reference:   onPolling, mutatedRole: targets.RoleApp, mutatedRoleFunc: sendthensave.App,
		},
		{
			name: "send-inside-transaction", neutralName: "outbox-08", expectedViolation: noGhostEvent,
			description: "the app publishes inside the transaction: a commit that fails leaves an event without an order",
			reference:   onPolling, mutatedRole: targets.RoleApp, mutatedRoleFunc: sendinsidetransaction.App,
		},
		{
			name: "mark-before-publish", neutralName: "outbox-91", expectedViolation: noLostEvent,
			description: "the relay marks a row and then publishes it: a crash between the two loses the event",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: markbeforepublish.Relay,
		},
		{
			name: "last-id-cursor", neutralName: "outbox-34", expectedViolation: noLostEvent,
			description: "the relay remembers the last id: a lower id that commits later is never read",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: lastidcursor.Relay,
		},
		{
			name: "retry-in-memory", neutralName: "outbox-76", expectedViolation: noLostEvent,
			description: "the relay marks a row whose publish failed and keeps the event in memory: a crash loses the event",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: retryinmemory.Relay,
		},
		{
			name: "publish-without-ack", neutralName: "outbox-29", expectedViolation: noLostEvent,
			description: "the relay publishes without waiting for the acknowledgement: it marks events that were lost on the way",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: publishwithoutack.Relay,
		},
		{
			name: "publish-with-acks-0", neutralName: "outbox-19", expectedViolation: noLostEvent, brokerKinds: onlyKafka,
			description: "the relay asks Kafka for no acknowledgement: it marks events that were lost on the way",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: publishtonoanswer.Relay,
		},
		{
			name: "swallow-publish-error", neutralName: "outbox-88", expectedViolation: noLostEvent, brokerKinds: onlyKafka,
			description: "the relay only logs the error of a publish, as a callback might, and still marks the row",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: errorswallowed.Relay,
		},
		{
			name: "flush-cut-short", neutralName: "outbox-55", expectedViolation: noLostEvent, brokerKinds: onlyKafka,
			description: "the relay marks the rows even if the flush of Kafka's client times out: a slow broker and a crash lose the event",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: flushcutshort.Relay,
		},
		{
			name: "mark-on-any-status", neutralName: "outbox-61", expectedViolation: noLostEvent, brokerKinds: answering,
			description: "the relay takes every answer for an acknowledgement: an error status loses the event",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: anystatus.Relay,
		},
		{
			name: "new-id-for-each-retry", neutralName: "outbox-14", expectedViolation: appliedOnce, brokerKinds: answering,
			description: "the relay creates the event's id when it sends: the receiver cannot recognize a retry",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: newidforeachretry.Relay,
		},
		{
			name: "dedupe-shared-between-consumers", neutralName: "outbox-45", expectedViolation: appliedOnce,
			description: "two consumers share one record of seen events: the second treats each event as a duplicate",
			reference:   onPolling, mutatedRole: targets.RoleConsumer, mutatedRoleFunc: shareddeduplication.Consumer,
		},
		{
			name: "dedupe-on-broker-id", neutralName: "outbox-80", expectedViolation: appliedOnce,
			description: "the consumer detects duplicates by the broker's message number: an event published twice is applied twice",
			reference:   onPolling, mutatedRole: targets.RoleConsumer, mutatedRoleFunc: brokeriddeduplication.Consumer,
		},
		{
			name: "effect-outside-dedupe-transaction", neutralName: "outbox-13", expectedViolation: appliedOnce,
			description: "the effect is not in the transaction that records the event: a crash between the two loses the effect",
			reference:   onPolling, mutatedRole: targets.RoleConsumer, mutatedRoleFunc: effectoutsidetransaction.Consumer,
		},
		{
			name: "ack-before-apply", neutralName: "outbox-58", expectedViolation: appliedOnce,
			description: "the consumer acknowledges a message and then applies it: a crash between the two loses the effect",
			reference:   onPolling, mutatedRole: targets.RoleConsumer, mutatedRoleFunc: ackbeforeapply.Consumer, brokerKinds: []string{rabbitMQ, kafka, sqs, string(brokers.Redis)},
		},
		{
			name: "outbox-error-swallowed", neutralName: "outbox-35", expectedViolation: noLostEvent, database: databases.MariaDB,
			description: "the app only logs the error of the outbox insert: the transaction goes on, and the order commits without its event",
			reference:   onPolling, mutatedRole: targets.RoleApp, mutatedRoleFunc: outboxerrorswallowed.App,
		},
		{
			name: "continues-after-deadlock", neutralName: "outbox-71", expectedViolation: noGhostEvent, database: databases.MariaDB,
			description: "the app repeats only the statement that met a deadlock: the order is rolled back, and its event commits alone",
			reference:   onPolling, mutatedRole: targets.RoleApp, mutatedRoleFunc: continuesafterdeadlock.App,
		},
		{
			name: "stale-snapshot", neutralName: "outbox-06", expectedViolation: noStall, database: databases.MariaDB,
			description: "the relay polls inside one REPEATABLE READ transaction: it sees no later row until it is restarted",
			reference:   onPolling, mutatedRole: targets.RoleRelay, mutatedRoleFunc: stalesnapshot.Relay,
		},
		{
			name: "polling-own-queue", neutralName: "outbox-22", brokerKinds: withRouting, reference: onOwnQueue,
			description: "the consumer creates its own queue or stream: earlier events are refused, and published again",
		},
		{
			name: "unroutable-as-sent", neutralName: "outbox-84", expectedViolation: noLostEvent, brokerKinds: withRouting,
			description: "the relay marks a row whose event no queue or stream received: the broker has dropped the event",
			reference:   onOwnQueue, mutatedRole: targets.RoleRelay, mutatedRoleFunc: unroutableassent.Relay,
		},
		{
			name: "polling-batches", neutralName: "outbox-48", brokerKinds: withBatches, reference: onBatches,
			description: "the relay publishes several events at once, and marks those that the broker has accepted",
		},
		{
			name: "refused-as-sent", neutralName: "outbox-66", expectedViolation: noLostEvent, brokerKinds: withBatches,
			description: "the relay marks all rows of a batch that was sent: events that the broker refused or did not confirm are lost",
			reference:   onBatches, mutatedRole: targets.RoleRelay, mutatedRoleFunc: refusedassent.Relay,
		},
		{
			name: "polling-transactions", neutralName: "outbox-31", brokerKinds: onlyKafka, reference: inTransactions,
			description: "the relay publishes in Kafka transactions, and marks the rows after Kafka has committed",
		},
		{
			name: "mark-before-transaction", neutralName: "outbox-77", expectedViolation: noLostEvent, brokerKinds: onlyKafka,
			description: "the relay marks rows before it commits in Kafka: after a crash between the two, Kafka aborts the events",
			reference:   inTransactions, mutatedRole: targets.RoleRelay, mutatedRoleFunc: markbeforetransaction.Relay,
		},
		{
			name: "polling-in-order", neutralName: "outbox-03", reference: inOrder,
			description: "polls with one relay that waits for locked rows: a customer's events keep their order",
		},
		{
			name: "overtake-locked-rows", neutralName: "outbox-07", expectedViolation: perCustomerOrder,
			description: "the relay skips locked rows: a customer's next event overtakes a row that a dead relay still holds",
			reference:   inOrder, mutatedRole: targets.RoleRelay, mutatedRoleFunc: polling.Relay,
		},
		{
			name: "publish-without-key", neutralName: "outbox-50", expectedViolation: perCustomerOrder, brokerKinds: onlyKafka,
			description: "the relay publishes to Kafka without a key: a customer's events go to different partitions and lose their order",
			reference:   inOrder, mutatedRole: targets.RoleRelay, mutatedRoleFunc: publishwithoutkey.Relay,
		},
		{
			name: "shop", neutralName: "outbox-11", reference: onShop,
			description: "orders are placed, paid, cancelled and deleted: each change locks its order and commits with its event",
		},
		{
			name: "pay-then-send", neutralName: "outbox-43", expectedViolation: noLostEvent,
			description: "only pay commits and then publishes: a crash between the two loses OrderPaid",
			reference:   onShop, mutatedRole: targets.RoleApp, mutatedRoleFunc: shop.AppWith("pay", paythensend.Pay), propertyNotClaimed: eventsInOrder,
		},
		{
			name: "check-without-lock", neutralName: "outbox-97", expectedViolation: noGhostEvent,
			description: "pay reads the status without a lock: if a cancellation meets it, an unpaid order gets OrderPaid",
			reference:   onShop, mutatedRole: targets.RoleApp, mutatedRoleFunc: shop.AppWith("pay", checkwithoutlock.Pay),
		},
		{
			name: "event-for-each-retry", neutralName: "outbox-24", expectedViolation: oneEventPerChange,
			description: "pay writes an event even if the order was paid before: a retry makes a second event with a new id",
			reference:   onShop, mutatedRole: targets.RoleApp, mutatedRoleFunc: shop.AppWith("pay", eventforeachretry.Pay),
		},
		{
			name: "cancel-without-event", neutralName: "outbox-82", expectedViolation: everyChangeHasEvent,
			description: "cancel changes the order and writes no outbox row",
			reference:   onShop, mutatedRole: targets.RoleApp, mutatedRoleFunc: shop.AppWith("cancel", cancelwithoutevent.Cancel),
		},
		{
			name: "skip-failed-publish", neutralName: "outbox-65", expectedViolation: eventsInOrder,
			description: "the relay goes on after a failed publish: an order's next event overtakes the one that failed",
			reference:   onShop, mutatedRole: targets.RoleRelay, mutatedRoleFunc: skipfailedpublish.Relay,
		},
		{
			name: "handlers", neutralName: "outbox-57", reference: onHandlers, brokerKinds: noBroker,
			description: "has no broker: two handlers write their effects in the transaction that marks the event",
		},
		{
			name: "mark-before-handlers", neutralName: "outbox-93", expectedViolation: noLostEvent, brokerKinds: noBroker,
			description: "the relay marks a row and then calls the handlers: a crash between the two loses their effects",
			reference:   onHandlers, mutatedRole: targets.RoleRelay, mutatedRoleFunc: markbeforehandlers.Relay,
		},
		{
			name: "swallow-handler-error", neutralName: "outbox-86", expectedViolation: noLostEvent, brokerKinds: noBroker,
			description: "the relay only logs a handler's error and marks the row for all handlers: the one that failed never runs again",
			reference:   onHandlers, mutatedRole: targets.RoleRelay, mutatedRoleFunc: handlererrorswallowed.Relay,
		},
		{
			name: "handle-before-commit", neutralName: "outbox-39", expectedViolation: noGhostEvent, brokerKinds: noBroker,
			description: "the app calls the handlers before its commit: a commit that fails leaves effects without an order",
			reference:   onHandlers, mutatedRole: targets.RoleApp, mutatedRoleFunc: handlebeforecommit.App,
		},
		{
			name: "effect-outside-mark", neutralName: "outbox-72", expectedViolation: appliedOnce, brokerKinds: noBroker,
			description: "a handler's effect is not in the transaction that marks the row: a crash between the two repeats the effect",
			reference:   onHandlers, mutatedRole: targets.RoleRelay, mutatedRoleFunc: effectoutsidemark.Relay,
		},
		{
			name: "cdc", neutralName: "outbox-37", reference: onCDC,
			description: "reads the outbox from a replication slot, and confirms a position when the broker has every event before it",
		},
		{
			name: "cdc-orders", neutralName: "outbox-74", reference: reference{cdc.OrdersTarget, cdc.OrdersRoles},
			description: "reads the orders themselves from a replication slot: the row is the event",
		},
		{
			name: "confirm-while-publishing", neutralName: "outbox-26", expectedViolation: noLostEvent,
			description: "the relay confirms a position while it is still publishing: a crash between the two loses the event",
			reference:   onCDC, mutatedRole: targets.RoleRelay, mutatedRoleFunc: confirmwhilepublishing.Relay, propertyNotClaimed: positionNeverPassesDelivery,
		},
		{
			name: "confirm-inside-transaction", neutralName: "outbox-69", expectedViolation: noLostEvent,
			description: "the relay confirms a transaction after each of its rows: a crash between two rows loses the later rows",
			reference:   onCDC, mutatedRole: targets.RoleRelay, mutatedRoleFunc: confirminsidetransaction.Relay, propertyNotClaimed: positionNeverPassesDelivery,
		},
		{
			name: "slot-made-anew", neutralName: "outbox-41", expectedViolation: noLostEvent,
			description: "the relay makes a new slot when it starts: what was committed between the two slots is lost",
			reference:   onCDC, mutatedRole: targets.RoleRelay, mutatedRoleFunc: slotmadeanew.Relay,
		},
		{
			name: "confirm-only-own", neutralName: "outbox-95", expectedViolation: walIsBounded,
			description: "the relay confirms only the transactions of its outbox: while the outbox is idle, the server's WAL grows without limit",
			reference:   onCDC, mutatedRole: targets.RoleRelay, mutatedRoleFunc: confirmonlyown.Relay,
		},
		{
			name: "binlog", neutralName: "outbox-46", reference: onBinlog,
			description: "reads the outbox from the binary log, and stores a position when the broker has every event before it",
		},
		{
			name: "position-before-publish", neutralName: "outbox-83", expectedViolation: noLostEvent,
			description: "the relay stores its position in the binary log and then publishes: a crash between the two loses the event",
			reference:   onBinlog, mutatedRole: targets.RoleRelay, mutatedRoleFunc: positionbeforepublish.Relay,
		},
	}
	afterPolling := slices.IndexFunc(entries, func(e targetEntry) bool { return e.name == "polling-own-queue" })
	return slices.Insert(entries, afterPolling, alarmMutants(onPolling)...)
}
