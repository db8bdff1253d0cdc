package ledger

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// Snapshot is the content of all ledgers at one time.
type Snapshot struct {
	CommittedRows  Rows
	BrokerLog      []properties.Message
	AppliedEffects []properties.Effect
	// State is nil if the manifest has no state queries.
	State *properties.State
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
	callsInLog            []callContent        // see [Reader.withoutCalls]
	givenUpOrders         []string             // nil if the manifest has no query for them
	deadLetters           *properties.Ledger   // nil if they were not read
	nonEventMessageCount  int                  // messages that contain no event
	unroutableEvents      []properties.Message // events for which the broker had no queue
	overlooked            []properties.Message // only what has not been recorded yet
}

// forgetBrokerLog makes the next read of the broker's log start at its beginning.
func (r *Snapshot) forgetBrokerLog() {
	r.BrokerLog, r.unroutableEvents, r.lastBrokerLogPosition, r.messagesLostByBroker, r.nonEventMessageCount = nil, nil, 0, 0, 0
	r.callsInLog = nil
}

// Rows are the result of the manifest's `committed` query.
type Rows []properties.Row

// HasOrder reports whether the order is committed.
func (rows Rows) HasOrder(order string) bool {
	return slices.ContainsFunc(rows, func(r properties.Row) bool { return r.Order == order })
}

// toHistoryLedgers converts the snapshot to the ledger type of the history. Each read replaces the rows and the
// effects, so only the other lists need a copy.
func (r *Snapshot) toHistoryLedgers() []properties.Ledger {
	list := []properties.Ledger{
		{Name: properties.LedgerCommitted, Committed: r.CommittedRows},
		{Name: properties.LedgerLog, Log: slices.Clone(r.BrokerLog), Missing: r.messagesLostByBroker, Other: r.nonEventMessageCount, Open: r.HasOpenBrokerTransaction, Unroutable: slices.Clone(r.unroutableEvents)},
		{Name: properties.LedgerApplied, Applied: r.AppliedEffects},
		{
			Name: properties.LedgerBroker, Broker: slices.Clone(r.Backlog),
			AckTimeout: r.LongestAckTimeout, Backoff: r.LongestRedeliveryBackoff, Delay: r.LongestDeliveryDelay, Redelivered: r.RedeliveredMessageCount,
		},
	}
	if r.overlooked != nil {
		list = append(list, properties.Ledger{Name: properties.LedgerOverlooked, Overlooked: r.overlooked})
	}
	if r.givenUpOrders != nil {
		list = append(list, properties.Ledger{Name: properties.LedgerGivenUp, GivenUp: r.givenUpOrders})
	}
	if r.deadLetters != nil {
		list = append(list, *r.deadLetters)
	}
	if r.PendingCount != nil {
		list = append(list, properties.Ledger{Name: properties.LedgerPending, Pending: r.PendingCount})
	}
	if r.State != nil {
		list = append(list, properties.Ledger{Name: properties.LedgerState, State: r.State})
	}
	return list
}

// idOrTimestampPattern is a pattern for the values that may differ each time an event is published: generated ids,
// dates, and Unix timestamps.
var idOrTimestampPattern = lazyregexp.New(`(?i)[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|\b[0-9a-f]{16,}\b|\d{4}-\d\d-\d\d[T ]\d\d:\d\d[0-9:.,+Z-]*|\b\d{10,}(\.\d+)?\b`)

// contentHash returns a hash of the message's topic and body. The hash ignores generated ids and timestamps.
func contentHash(m broker.Message) string {
	sum := sha256.Sum256([]byte(m.Topic + "\n" + idOrTimestampPattern.ReplaceAllString(manifest.ShortenPadding(string(m.Data)), "*")))
	return hex.EncodeToString(sum[:6])
}

// idLikePattern matches a number, a ULID or a similar token as a whole.
var idLikePattern = lazyregexp.New(`[\w-]+`)

// contentHashWithoutID is like [contentHash], but also ignores the event's own id. It returns "" if that makes no difference.
func contentHashWithoutID(m broker.Message, eventID string) string {
	if eventID == "" {
		return ""
	}
	if rest := idOrTimestampPattern.ReplaceAllString(eventID, ""); rest != eventID {
		// Without a serial number, the rest of the id may be all that names the event's kind, as in paid-<uuid>.
		if !strings.ContainsAny(rest, "0123456789") || !bytes.Contains(m.Data, []byte(eventID)) {
			return ""
		}
		m.Data = bytes.ReplaceAll(m.Data, []byte(eventID), []byte("*")) // such an id is too long to be a part of another value
		return contentHash(m)
	}
	hasID, body := false, idOrTimestampPattern.ReplaceAllString(manifest.ShortenPadding(string(m.Data)), "*")
	m.Data = []byte(idLikePattern.ReplaceAllStringFunc(body, func(word string) string {
		if word != eventID {
			return word
		}
		hasID = true
		return "*"
	}))
	if !hasID {
		return ""
	}
	return contentHash(m)
}
