package ledger

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/properties"
)

// Snapshot is the content of all ledgers at one time.
type Snapshot struct {
	CommittedRows  Rows
	BrokerLog      []properties.Message
	AppliedEffects []properties.Effect
	// PendingCount is the result of the manifest's `pending` query, or nil if there is no valid result.
	PendingCount *int64
	// Backlog is what the broker still holds for each consumer.
	Backlog []properties.Backlog
	// HasOpenBrokerTransaction is true if an open transaction on the broker may hide messages of the log.
	HasOpenBrokerTransaction bool
	// RedeliveredMessageCount is the number of unacknowledged messages that consumers have received more than once.
	RedeliveredMessageCount int
	// LongestAckTimeout is the longest time for which the broker waits for an acknowledgement.
	LongestAckTimeout time.Duration
	// LongestRedeliveryBackoff is the longest redelivery backoff that the broker has applied to a message.
	LongestRedeliveryBackoff time.Duration
	// LongestDeliveryDelay is the longest time for which the broker has held back a message before delivering it
	// automatically.
	LongestDeliveryDelay time.Duration

	lastBrokerLogPosition uint64
	messagesLostByBroker  int
	nonEventMessageCount  int                  // messages that contain no event
	unroutableEvents      []properties.Message // events for which the broker had no queue
}

// Rows are the result of the manifest's `committed` query.
type Rows []properties.Row

// HasOrder reports whether the order is committed.
func (rows Rows) HasOrder(order string) bool {
	return slices.ContainsFunc(rows, func(r properties.Row) bool { return r.Order == order })
}

// toHistoryLedgers returns a copy of the snapshot, converted to the ledger type of the history.
func (r *Snapshot) toHistoryLedgers() []properties.Ledger {
	list := []properties.Ledger{
		{Name: properties.LedgerCommitted, Committed: slices.Clone(r.CommittedRows)},
		{Name: properties.LedgerLog, Log: slices.Clone(r.BrokerLog), Missing: r.messagesLostByBroker, Other: r.nonEventMessageCount, Open: r.HasOpenBrokerTransaction, Unroutable: slices.Clone(r.unroutableEvents)},
		{Name: properties.LedgerApplied, Applied: slices.Clone(r.AppliedEffects)},
		{Name: properties.LedgerBroker, Broker: slices.Clone(r.Backlog)},
	}
	if r.PendingCount != nil {
		list = append(list, properties.Ledger{Name: properties.LedgerPending, Pending: r.PendingCount})
	}
	return list
}

// IsBacklogEmpty reports whether the broker has at least one consumer, and every consumer has acknowledged all its
// messages. If the broker uses the same consumer names as the manifest, all of the manifest's consumers must have
// subscribed. A consumer that has not subscribed yet still has to receive every message.
func (r *Reader) IsBacklogEmpty() bool {
	known := 0
	for _, b := range r.LastSnapshot.Backlog {
		if b.Holds() {
			return false
		}
		if slices.Contains(r.Consumers, b.Consumer) {
			known++
		}
	}
	return len(r.LastSnapshot.Backlog) > 0 && (known == 0 || known == len(r.Consumers))
}

// DescribeBacklog says what the broker still holds for each consumer. It is empty if the broker holds nothing.
func (r *Reader) DescribeBacklog() string {
	var list []string
	for _, b := range r.LastSnapshot.Backlog {
		if b.Holds() {
			list = append(list, fmt.Sprintf("%d not delivered and %d not acknowledged for %s", b.Pending, b.Unacked, b.Consumer))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return "the broker still held " + strings.Join(list, ", ")
}

// CountMissingEventsAndEffects returns the number of committed orders that have no event or too few events, and the number of
// missing effects.
func (r *Reader) CountMissingEventsAndEffects() (missing, unapplied int) {
	eventsOfOrder, ordersOfEvent := stringSetByKey{}, stringSetByKey{}
	for _, m := range r.LastSnapshot.BrokerLog {
		eventsOfOrder.add(r.OrderToken(m.Order), m.EventID)
		ordersOfEvent.add(m.EventID, m.Order)
	}
	for _, row := range r.LastSnapshot.CommittedRows {
		if len(eventsOfOrder[row.Order]) < max(1, r.EventsPerOrder) {
			missing++
		}
	}
	effects := map[[2]string]int{}
	for _, e := range r.LastSnapshot.AppliedEffects {
		effects[[2]string{e.EventID, e.Consumer}] += e.Count
	}
	// If the events of different orders share one event id, each of these orders needs its own effect.
	delete(ordersOfEvent, "")
	for id, orders := range ordersOfEvent {
		for _, consumer := range r.Consumers {
			unapplied += max(0, len(orders)-effects[[2]string{id, consumer}])
		}
	}
	return missing, unapplied
}

// stringSetByKey holds a set of strings for each key.
type stringSetByKey map[string]map[string]bool

func (s stringSetByKey) add(key, value string) {
	if s[key] == nil {
		s[key] = map[string]bool{}
	}
	s[key][value] = true
}

// idOrTimestampPattern is a pattern for the values that may differ each time an event is published: generated ids,
// dates, and Unix timestamps.
var idOrTimestampPattern = regexp.MustCompile(`(?i)[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|\b[0-9a-f]{16,}\b|\d{4}-\d\d-\d\d[T ]\d\d:\d\d[0-9:.,+Z-]*|\b\d{10,}(\.\d+)?\b`)

// contentHash returns a hash of the message's topic and body. The hash ignores generated ids and timestamps.
func contentHash(m broker.Message) string {
	sum := sha256.Sum256(append([]byte(m.Topic+"\n"), idOrTimestampPattern.ReplaceAll(m.Data, []byte("*"))...))
	return hex.EncodeToString(sum[:6])
}
