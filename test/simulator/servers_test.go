package simulator

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// servers holds what outlives a process: the tables, the broker's stream, and the Redis beside them.
type servers struct {
	orders  []history.Row
	rows    []*outboxRow
	outputs []*outputCount
	commits []history.Commit

	// lastID and lastPosition are those of the outbox's sequence and of the broker's log.
	lastID       int
	lastPosition uint64

	stream        []*entry
	hasSubscriber bool
	// Only a route has mails and deliveries.
	mails      []*entry
	deliveries []footprint.Delivery

	expiryByKey map[string]time.Duration
	jobs        []string
	heartbeatAt time.Duration
	// realExpiryByKey holds the keys in the broker.
	realExpiryByKey map[string]time.Duration

	// changed holds the ledgers that the harness has yet to read again.
	changed ledgerSet
}

type outboxRow struct {
	id int
	// The row of a route has an item in place of an order.
	order    string
	item     *item
	isSent   bool
	attempts int
	// claimedUntil is [forEver] for a claim that stores no time.
	claimedUntil time.Duration
}

func (s *servers) store(row *outboxRow) {
	s.lastID++
	row.id, s.rows = s.lastID, append(s.rows, row)
}

func (s *servers) nextPosition() uint64 {
	s.lastPosition++
	return s.lastPosition
}

type entry struct {
	history.Message
	// item and raw are set for the message of a route.
	item                 *item
	raw                  route.Message
	isDelivered, isAcked bool
	// redeliverAt is in real time, because NATS does not follow the clock.
	redeliverAt time.Duration
}

// outputCount is what the consumer has done for one event.
type outputCount struct {
	eventID     string
	rows, calls int
}

func (s *servers) outputsOf(e *entry) *outputCount {
	i := slices.IndexFunc(s.outputs, func(o *outputCount) bool { return o.eventID == e.EventID })
	if i < 0 {
		i, s.outputs = len(s.outputs), append(s.outputs, &outputCount{eventID: e.EventID})
	}
	return s.outputs[i]
}

// readEffects lists the events that have all their outputs. A call has a key, so its repeats do not count.
func (w *world) readEffects() (effects []history.Effect) {
	for _, o := range w.outputs {
		times := o.rows
		if w.Outputs == OnlyCall {
			times = 1
		}
		if times > 0 && (w.Outputs == OnlyRow || o.calls > 0) {
			effects = append(effects, history.Effect{EventID: o.eventID, Consumer: consumerName, Count: times})
		}
	}
	return effects
}

type ledgerSet uint8

const (
	ordersLedger ledgerSet = 1 << iota
	logLedger
	effectsLedger
	backlogLedger
	pendingLedger
	allLedgers = 1<<iota - 1
)

const consumerName, hookName = "billing", "hook"

func (o *Outbox) hasRedisStream() bool { return o.Broker == brokers.Redis }

func (w *world) commit(changed ledgerSet, rows ...history.Changed) {
	w.changed |= changed
	w.commits = append(w.commits, history.Commit{Position: uint64(len(w.commits) + 1), At: w.now - time.Microsecond, Rows: rows})
}

func change(kind, table string, orders ...string) history.Changed {
	return history.Changed{Kind: kind, Table: table, Orders: orders}
}

// readLedgers records the ledgers that have changed.
func (w *world) readLedgers(isFinal bool) {
	for ledger := ordersLedger; w.changed != 0; ledger <<= 1 {
		if w.changed&ledger != 0 && (ledger != pendingLedger || w.HasPendingQuery) {
			for _, reading := range w.readingsOf(ledger) {
				reading.Final = isFinal
				w.recordLedger(reading)
			}
		}
		w.changed &^= ledger
	}
}

func (w *world) recordLedger(l history.Ledger) {
	w.record(history.Event{Kind: history.KindLedger, Ledger: &l})
}

func (w *world) readingsOf(ledger ledgerSet) []history.Ledger {
	if w.request != nil {
		return w.readOfRoute(ledger)
	}
	return []history.Ledger{w.read(ledger)}
}

func logOf(entries []*entry) []history.Message {
	log := make([]history.Message, len(entries))
	for i, e := range entries {
		log[i] = e.Message
	}
	return log
}

func (w *world) read(ledger ledgerSet) history.Ledger {
	switch ledger {
	case ordersLedger:
		return history.Ledger{Name: history.LedgerCommitted, Committed: slices.Clip(w.orders)}
	case effectsLedger:
		return history.Ledger{Name: history.LedgerApplied, Applied: w.readEffects()}
	case backlogLedger:
		return w.readBacklog()
	case logLedger:
		return history.Ledger{Name: history.LedgerLog, Log: logOf(w.stream)}
	default:
		return history.Ledger{Name: history.LedgerPending, Pending: new(count(w.rows, func(r *outboxRow) bool { return !r.isSent }))}
	}
}

func (w *world) readBacklog() history.Ledger {
	if !w.hasSubscriber {
		return history.Ledger{Name: history.LedgerBroker}
	}
	b := history.Backlog{Consumer: consumerName, Pending: count(w.stream, func(e *entry) bool { return !e.isDelivered }), Unacked: count(w.stream, (*entry).isUnacked)}
	if w.hasRedisStream() {
		b.Untimed = b.Holds()
		return history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{b}}
	}
	return history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{b}, AckTimeout: w.Redelivery}
}

func (e *entry) isUnacked() bool { return e.isDelivered && !e.isAcked }

func count[T any](list []T, matches func(T) bool) (n int64) {
	for _, item := range list {
		if matches(item) {
			n++
		}
	}
	return n
}
