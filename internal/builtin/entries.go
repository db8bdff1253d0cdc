package builtin

import (
	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/mutants/ackbeforeapply"
	"github.com/outboxtest/outboxtest/internal/mutants/brokeriddeduplication"
	"github.com/outboxtest/outboxtest/internal/mutants/confirminsidetransaction"
	"github.com/outboxtest/outboxtest/internal/mutants/confirmonlyown"
	"github.com/outboxtest/outboxtest/internal/mutants/confirmwhilepublishing"
	"github.com/outboxtest/outboxtest/internal/mutants/effectoutsidetransaction"
	"github.com/outboxtest/outboxtest/internal/mutants/errorswallowed"
	"github.com/outboxtest/outboxtest/internal/mutants/flushcutshort"
	"github.com/outboxtest/outboxtest/internal/mutants/lastidcursor"
	"github.com/outboxtest/outboxtest/internal/mutants/markbeforepublish"
	"github.com/outboxtest/outboxtest/internal/mutants/markbeforetransaction"
	"github.com/outboxtest/outboxtest/internal/mutants/publishtonoanswer"
	"github.com/outboxtest/outboxtest/internal/mutants/publishwithoutack"
	"github.com/outboxtest/outboxtest/internal/mutants/publishwithoutkey"
	"github.com/outboxtest/outboxtest/internal/mutants/refusedassent"
	"github.com/outboxtest/outboxtest/internal/mutants/retryinmemory"
	"github.com/outboxtest/outboxtest/internal/mutants/savethensend"
	"github.com/outboxtest/outboxtest/internal/mutants/sendinsidetransaction"
	"github.com/outboxtest/outboxtest/internal/mutants/sendthensave"
	"github.com/outboxtest/outboxtest/internal/mutants/shareddeduplication"
	"github.com/outboxtest/outboxtest/internal/mutants/slotmadeanew"
	"github.com/outboxtest/outboxtest/internal/mutants/unroutableassent"
	"github.com/outboxtest/outboxtest/internal/reference/cdc"
	"github.com/outboxtest/outboxtest/internal/reference/polling"
	"github.com/outboxtest/outboxtest/targets"
)

// These are the names of the properties that the mutants violate.
const (
	noLostEvent  = "no-lost-event"
	noGhostEvent = "no-ghost-event"
	appliedOnce  = "applied-once"
	walIsBounded = "wal-is-bounded"

	perCustomerOrder            = "per-customer-order"
	positionNeverPassesDelivery = "position-never-passes-delivery"
)

// targetEntry describes a [Builtin]. For a mutant, mutatedRoleFunc replaces the reference's function for
// mutatedRole.
type entry struct {
	name, code, expected, about string
	reference                   reference // the reference that the target is based on
	role                        string
	run                         targets.RoleFunc
	// brokerKinds is the list of brokers that the target can run on. Nil means all kinds.
	brokers []string
	// droppedClaim is a property that the reference claims, but that the mutant violates even without a fault. The
	// mutant does not claim this property. Otherwise the run would stop at that violation and never reach the
	// expected violation.
	unclaimed string
}

// reference holds the two constructors of a reference outbox: one for the whole target, and one for only its
// roles.
type reference struct {
	target func() targets.Target
	roles  func() map[string]targets.RoleFunc
}

// targetEntries returns all built-in targets. The mutants are grouped by their symptom: lost events, ghost events
// and duplicates. The change data capture targets come last. The numbers in the neutral names have no meaning.
func entries() []entry {
	onPolling := reference{polling.Target, polling.Roles}
	onCDC := reference{cdc.Target, cdc.Roles}
	onOwnQueue := reference{polling.OwnQueueTarget, polling.OwnQueueRoles}
	inTransactions := reference{polling.TransactionsTarget, polling.TransactionsRoles}
	onBatches := reference{polling.BatchesTarget, polling.BatchesRoles}
	inOrder := reference{polling.InOrderTarget, polling.InOrderRoles}
	// A target runs on the first broker of its list by default.
	nats, rabbitMQ, kafka, sqs := string(brokers.NATS), string(brokers.RabbitMQ), string(brokers.Kafka), string(brokers.SQS)
	onlyKafka, withBatches, withRouting := []string{kafka}, []string{sqs, rabbitMQ}, []string{nats, rabbitMQ}
	return []entry{
		{
			name: "polling", code: "outbox-52", reference: onPolling,
			about: "polls with FOR UPDATE SKIP LOCKED, waits for the acknowledgement, then marks",
		},
		{
			name: "save-then-send", code: "outbox-17", expected: noLostEvent,
			about:     "the app commits the order and then publishes: a crash between the two loses the event",
			reference: onPolling, role: targets.RoleApp, run: savethensend.App,
		},
		{
			name: "send-then-save", code: "outbox-63", expected: noGhostEvent,
			about:     "the app publishes and then writes the order: a crash between the two leaves an event without an order",
			reference: onPolling, role: targets.RoleApp, run: sendthensave.App,
		},
		{
			name: "send-inside-transaction", code: "outbox-08", expected: noGhostEvent,
			about:     "the app publishes inside the transaction: a commit that fails leaves an event without an order",
			reference: onPolling, role: targets.RoleApp, run: sendinsidetransaction.App,
		},
		{
			name: "mark-before-publish", code: "outbox-91", expected: noLostEvent,
			about:     "the relay marks a row and then publishes it: a crash between the two loses the event",
			reference: onPolling, role: targets.RoleRelay, run: markbeforepublish.Relay,
		},
		{
			name: "last-id-cursor", code: "outbox-34", expected: noLostEvent,
			about:     "the relay remembers the last id: a lower id that commits later is never read",
			reference: onPolling, role: targets.RoleRelay, run: lastidcursor.Relay,
		},
		{
			name: "retry-in-memory", code: "outbox-76", expected: noLostEvent,
			about:     "the relay marks a row whose publish failed and keeps the event in memory: a crash loses the event",
			reference: onPolling, role: targets.RoleRelay, run: retryinmemory.Relay,
		},
		{
			name: "publish-without-ack", code: "outbox-29", expected: noLostEvent,
			about:     "the relay publishes without waiting for the acknowledgement: it marks events that were lost on the way",
			reference: onPolling, role: targets.RoleRelay, run: publishwithoutack.Relay,
		},
		{
			name: "publish-with-acks-0", code: "outbox-19", expected: noLostEvent, brokers: onlyKafka,
			about:     "the relay asks Kafka for no acknowledgement: it marks events that were lost on the way",
			reference: onPolling, role: targets.RoleRelay, run: publishtonoanswer.Relay,
		},
		{
			name: "swallow-publish-error", code: "outbox-88", expected: noLostEvent, brokers: onlyKafka,
			about:     "the relay only logs the error of a publish, as a callback might, and still marks the row",
			reference: onPolling, role: targets.RoleRelay, run: errorswallowed.Relay,
		},
		{
			name: "flush-cut-short", code: "outbox-55", expected: noLostEvent, brokers: onlyKafka,
			about:     "the relay marks the rows even if the flush of Kafka's client times out: a slow broker and a crash lose the event",
			reference: onPolling, role: targets.RoleRelay, run: flushcutshort.Relay,
		},
		{
			name: "dedupe-shared-between-consumers", code: "outbox-45", expected: appliedOnce,
			about:     "two consumers share one record of seen events: the second treats each event as a duplicate",
			reference: onPolling, role: targets.RoleConsumer, run: shareddeduplication.Consumer,
		},
		{
			name: "dedupe-on-broker-id", code: "outbox-80", expected: appliedOnce,
			about:     "the consumer detects duplicates by the broker's message number: an event published twice is applied twice",
			reference: onPolling, role: targets.RoleConsumer, run: brokeriddeduplication.Consumer,
		},
		{
			name: "effect-outside-dedupe-transaction", code: "outbox-13", expected: appliedOnce,
			about:     "the effect is not in the transaction that records the event: a crash between the two loses the effect",
			reference: onPolling, role: targets.RoleConsumer, run: effectoutsidetransaction.Consumer,
		},
		{
			name: "ack-before-apply", code: "outbox-58", expected: appliedOnce,
			about:     "the consumer acknowledges a message and then applies it: a crash between the two loses the effect",
			reference: onPolling, role: targets.RoleConsumer, run: ackbeforeapply.Consumer, brokers: []string{rabbitMQ, kafka, sqs},
		},
		{
			name: "polling-own-queue", code: "outbox-22", brokers: withRouting, reference: onOwnQueue,
			about: "the consumer creates its own queue or stream: earlier events are refused, and published again",
		},
		{
			name: "unroutable-as-sent", code: "outbox-84", expected: noLostEvent, brokers: withRouting,
			about:     "the relay marks a row whose event no queue or stream received: the broker has dropped the event",
			reference: onOwnQueue, role: targets.RoleRelay, run: unroutableassent.Relay,
		},
		{
			name: "polling-batches", code: "outbox-48", brokers: withBatches, reference: onBatches,
			about: "the relay publishes several events at once, and marks those that the broker has accepted",
		},
		{
			name: "refused-as-sent", code: "outbox-66", expected: noLostEvent, brokers: withBatches,
			about:     "the relay marks all rows of a batch that was sent: events that the broker refused or did not confirm are lost",
			reference: onBatches, role: targets.RoleRelay, run: refusedassent.Relay,
		},
		{
			name: "polling-transactions", code: "outbox-31", brokers: onlyKafka, reference: inTransactions,
			about: "the relay publishes in Kafka transactions, and marks the rows after Kafka has committed",
		},
		{
			name: "mark-before-transaction", code: "outbox-77", expected: noLostEvent, brokers: onlyKafka,
			about:     "the relay marks rows before it commits in Kafka: after a crash between the two, Kafka aborts the events",
			reference: inTransactions, role: targets.RoleRelay, run: markbeforetransaction.Relay,
		},
		{
			name: "polling-in-order", code: "outbox-03", reference: inOrder,
			about: "polls with one relay that waits for locked rows: a customer's events keep their order",
		},
		{
			name: "overtake-locked-rows", code: "outbox-07", expected: perCustomerOrder,
			about:     "the relay skips locked rows: a customer's next event overtakes a row that a dead relay still holds",
			reference: inOrder, role: targets.RoleRelay, run: polling.Relay,
		},
		{
			name: "publish-without-key", code: "outbox-50", expected: perCustomerOrder, brokers: onlyKafka,
			about:     "the relay publishes to Kafka without a key: a customer's events go to different partitions and lose their order",
			reference: inOrder, role: targets.RoleRelay, run: publishwithoutkey.Relay,
		},
		{
			name: "cdc", code: "outbox-37", reference: onCDC,
			about: "reads the outbox from a replication slot, and confirms a position when the broker has every event before it",
		},
		{
			name: "cdc-orders", code: "outbox-74", reference: reference{cdc.OrdersTarget, cdc.OrdersRoles},
			about: "reads the orders themselves from a replication slot: the row is the event",
		},
		{
			name: "confirm-while-publishing", code: "outbox-26", expected: noLostEvent,
			about:     "the relay confirms a position while it is still publishing: a crash between the two loses the event",
			reference: onCDC, role: targets.RoleRelay, run: confirmwhilepublishing.Relay, unclaimed: positionNeverPassesDelivery,
		},
		{
			name: "confirm-inside-transaction", code: "outbox-69", expected: noLostEvent,
			about:     "the relay confirms a transaction after each of its rows: a crash between two rows loses the later rows",
			reference: onCDC, role: targets.RoleRelay, run: confirminsidetransaction.Relay, unclaimed: positionNeverPassesDelivery,
		},
		{
			name: "slot-made-anew", code: "outbox-41", expected: noLostEvent,
			about:     "the relay makes a new slot when it starts: what was committed between the two slots is lost",
			reference: onCDC, role: targets.RoleRelay, run: slotmadeanew.Relay,
		},
		{
			name: "confirm-only-own", code: "outbox-95", expected: walIsBounded,
			about:     "the relay confirms only the transactions of its outbox: while the outbox is idle, the server's WAL grows without limit",
			reference: onCDC, role: targets.RoleRelay, run: confirmonlyown.Relay,
		},
	}
}
