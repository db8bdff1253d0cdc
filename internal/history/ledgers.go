package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// These constants are the values of [Ledger.Name].
const (
	LedgerCommitted    = "committed"    // the rows of the manifest's committed query
	LedgerLog          = "log"          // the broker's whole log, up to a marker message from the harness
	LedgerApplied      = "applied"      // the effects, by event id and consumer
	LedgerState        = "state"        // the comparison of the manifest's two state queries
	LedgerPending      = "pending"      // the manifest's pending query
	LedgerBroker       = "broker"       // what the broker still holds for each consumer
	LedgerBackends     = "backends"     // connections to the servers that bypass the proxies
	LedgerSlots        = "slots"        // the replication slots of the trial's database
	LedgerTransactions = "transactions" // the open transactions that may still commit
	LedgerUndone       = "undone"       // the orders and the transactions that a lagging standby lacked when it was promoted
	LedgerCommits      = "commits"      // the committed transactions, read from the Postgres WAL
	LedgerGivenUp      = "given-up"     // the manifest's query limits.gives-up
	LedgerDeadLetters  = "dead-letters" // the events in dead-letter queues
	LedgerRestart      = "restart"      // what a server has lost in a restart
	LedgerOverlooked   = "overlooked"   // the parts of the log's newest messages that name an order and that no rule reads
	LedgerWitness      = "witness"      // where a trial without faults contradicts the manifest, or goes beyond it
	LedgerResent       = "resent"       // what the copies of a route's request have done
	LedgerControl      = "control"      // what the manifest's queries return at a [ControlStop]
)

// Ledger is a snapshot of one source of facts, such as the committed orders or the broker's log. Final is true if
// the snapshot was taken after every process had stopped and every transaction had ended.
type Ledger struct {
	Name  string `json:"name"`
	Final bool   `json:"final,omitempty"`
	// Partial means that Committed, Log and Applied hold only what is new since the ledger's previous reading, and that
	// nothing has disappeared. Rows and messages are added to the earlier ones. An effect replaces the earlier count of
	// its event and consumer. All other fields are complete. A final reading is never partial.
	Partial   bool      `json:"partial,omitempty"`
	Committed []Row     `json:"committed,omitempty"`
	Log       []Message `json:"log,omitempty"`
	Applied   []Effect  `json:"applied,omitempty"`
	Pending   *int64    `json:"pending,omitempty"`
	Broker    []Backlog `json:"broker,omitempty"`
	State     *State    `json:"state,omitempty"`
	// The next four fields belong to the broker's backlog. AckTimeout is the longest time for which the broker waits for
	// an acknowledgement, and Backoff the longest redelivery backoff that it has applied. Delay is the longest time for
	// which it has held back a message. Redelivered counts the unacknowledged messages that it has delivered repeatedly.
	AckTimeout  time.Duration `json:"ack_timeout_ns,omitempty"`
	Backoff     time.Duration `json:"backoff_ns,omitempty"`
	Delay       time.Duration `json:"delay_ns,omitempty"`
	Redelivered int           `json:"redelivered,omitempty"`
	// Prepared is the number of prepared transactions. Orphaned is the number of transactions whose connection a fault
	// has broken.
	Prepared int `json:"prepared,omitempty"`
	Orphaned int `json:"orphaned,omitempty"`
	// Bypassed lists the connections to a server that did not go through a proxy.
	Bypassed []string `json:"bypassed,omitempty"`
	// Missing is the number of messages that have disappeared from the broker's log.
	Missing int `json:"missing,omitempty"`
	// Open means that a client had an open transaction at the broker. Such a transaction may hide messages of the
	// log until it ends.
	Open bool `json:"open,omitempty"`
	// Unroutable are the events that the broker accepted but had no queue for. No reader of the log will ever see
	// them.
	Unroutable []Message `json:"unroutable,omitempty"`
	// Overlooked has the position of each message, the order that it names, and in Unread the fix.
	Overlooked []Message `json:"overlooked,omitempty"`
	// Other is the number of messages in the broker's log that the manifest's event.when excludes.
	Other int `json:"other,omitempty"`
	// Slots are the replication slots. Written is the WAL position up to which the harness has written to its own
	// database on the same server. Unread says why the slots, or the commits, could not be read.
	Slots   []Slot `json:"slots,omitempty"`
	Written uint64 `json:"written,omitempty"`
	Unread  string `json:"unread,omitempty"`
	// Holders lists the transactions that have been open since the harness first read the replication slots.
	// Checkpointed means that every slot has confirmed checkpoints after that time. Each slot's restart_lsn has
	// therefore advanced as far as the open transactions allow.
	Holders      []Holder `json:"holders,omitempty"`
	Checkpointed bool     `json:"checkpointed,omitempty"`
	// GivenUp lists the orders whose event the sender says it has given up. A value that names no order stands as it is.
	GivenUp []string `json:"given_up,omitempty"`
	// DeadLetters lists the events in dead-letter queues.
	DeadLetters []DeadLetter `json:"dead_letters,omitempty"`
	// Disagreements and Unlisted belong to the witness. Each is a sentence that names the key to correct.
	Disagreements []string `json:"disagreements,omitempty"`
	Unlisted      []string `json:"unlisted,omitempty"`
	// Stop is set in a control. Committed and Applied then hold only what should not be there yet.
	Stop ControlStop `json:"stop,omitempty"`
	// Resent is set in the reading of that name.
	Resent *Resent `json:"resent,omitempty"`
	// Restart is set in the reading that follows the restart of a server.
	Restart *Restart `json:"restart,omitempty"`
	// Commits lists the committed transactions in the order in which they became visible.
	Commits []Commit `json:"commits,omitempty"`
	// EffectTables are those tables of the commits that a consumer's applied query or its key effects names.
	EffectTables []string `json:"effect_tables,omitempty"`
	// The last four fields belong to the commits. Compared is the number of events that had a key in common with their
	// outbox rows. Mismatches has the first difference of each such event, for a limited number of orders.
	Compared   int        `json:"compared,omitempty"`
	Mismatches []Mismatch `json:"mismatches,omitempty"`
	// RowEnds is set only in a trial that has poison orders, or that watches the alarm.
	RowEnds []RowEnd `json:"row_ends,omitempty"`
	// UnequalCopies explains a duplicate effect. No verdict depends on this field.
	UnequalCopies []UnequalCopies `json:"unequal_copies,omitempty"`
}

// Slot is a replication slot. Its positions are WAL positions, or 0 if the server reports none.
type Slot struct {
	Name string `json:"name"`
	// Active means that a client streams from the slot.
	Active bool `json:"active,omitempty"`
	// Confirmed is the position up to which the client has confirmed everything.
	Confirmed uint64 `json:"confirmed,omitempty"`
	// Restart is the position from which the server keeps WAL for the slot, or 0 if it keeps none. Retained is the
	// size of that WAL in bytes.
	Restart  uint64 `json:"restart,omitempty"`
	Retained int64  `json:"retained,omitempty"`
}

// Holder is an open transaction that may force the slots to keep WAL.
type Holder struct {
	// ID is the transaction id.
	ID string `json:"id"`
	// Foreign means that the transaction belongs to another database or to the server itself.
	Foreign bool `json:"foreign,omitempty"`
	// Prepared means that the transaction waits for the second phase of its commit.
	Prepared bool `json:"prepared,omitempty"`
	// Tables are the tables on which the transaction holds more than a read lock.
	Tables string `json:"tables,omitempty"`
}

// Row identifies a committed order by the harness's name for it, such as o1, and by the id of its database row.
type Row struct {
	Order string `json:"order"`
	ID    string `json:"id,omitempty"`
	// IsGuess means that neither a token nor an answer names the row, and that it may be another order's.
	IsGuess bool `json:"guess,omitempty"`
	// HasNoEvent means that no event is due for this operation: nobody knew its events, and it wrote no outbox row.
	HasNoEvent bool `json:"no_event,omitempty"`
	// NotDue is [Operation.NotDue] at this reading, as [JoinTypes] writes it.
	NotDue string `json:"not_due,omitempty"`
	// Uncommitted has those of NotDue that must not exist, because they name a row which has not committed.
	Uncommitted string `json:"uncommitted,omitempty"`
}

// Message is one event in the broker's log. If the manifest's rule found no order in the message, Order is empty
// and Unread gives the reason.
type Message struct {
	Position uint64 `json:"position"`
	// Part is the index of the event, starting at 0, within a message that holds several events.
	Part    int    `json:"part,omitempty"`
	Order   string `json:"order,omitempty"`
	EventID string `json:"event_id,omitempty"`
	Key     string `json:"key,omitempty"`
	// Type is the value of the manifest's rule event.type.
	Type string `json:"type,omitempty"`
	// Handler is set if the entry is no message, but one effect of this handler.
	Handler string `json:"handler,omitempty"`
	// Partition is the part of the log within which the broker keeps messages in order. It is empty if the broker
	// keeps the whole log in order.
	Partition string `json:"partition,omitempty"`
	// Stored is the broker's own name for the message, if the broker has no single sequence of positions. For
	// Kafka it is the partition and the offset, as in orders-0@41. For SQS it is the message id.
	Stored string `json:"stored,omitempty"`
	// UnqueuedAt is set if the message has reached no queue but the harness's own. It is the exchange or the queue that the
	// publisher has named.
	UnqueuedAt string `json:"unqueued_at,omitempty"`
	// Sequence is a sequence number inside the event. The number gives the event's place among the events of the
	// same order or key.
	Sequence string `json:"sequence,omitempty"`
	// Content is a digest of the message without its ids and times. It is empty if the message holds several
	// events.
	Content string `json:"content,omitempty"`
	// ContentWithoutID is set if Content depends on the event's id, as it does on a serial number in the body. It leaves that id out too.
	ContentWithoutID string `json:"content_without_id,omitempty"`
	// RepeatKey is set if the event has no id of its own, so that a receiver can only go by the id of the message. It is a digest of that
	// id, or [NoRepeatKey].
	RepeatKey string `json:"repeat_key,omitempty"`
	Unread    string `json:"unread,omitempty"`
}

// NoRepeatKey is [Message.RepeatKey] for a message without an id.
const NoRepeatKey = "none"

// FixForUnreadableMessage names the keys that may help with a [Message] in which no order was found.
const FixForUnreadableMessage = "set event.format for a body that is encoded, event.each for a batch, or event.when to leave out what is no event"

// Effect records how often a consumer applied an event.
type Effect struct {
	EventID  string `json:"event_id"`
	Consumer string `json:"consumer"`
	Count    int    `json:"count"`
	// Repeated is the line of a footprint that has happened too often. Only the final reading has it, and only if there are other lines.
	Repeated string `json:"repeated,omitempty"`
	// Reverted is the effect of a newer event that this event's duplicate has overwritten, as a line of a footprint.
	Reverted string `json:"reverted,omitempty"`
	// MissingCall and UnkeyedCall are lines of a footprint too, and only the final reading has them. No destination has accepted the
	// first. The second was repeated without a key that stayed the same.
	MissingCall string `json:"missing_call,omitempty"`
	UnkeyedCall string `json:"unkeyed_call,omitempty"`
	// Instead is such a line with a status like failed, which the event has got in place of the listed one.
	Instead string `json:"instead,omitempty"`
	// StandIn is another program that has taken the event from the consumer's queue, and whose work is counted too. Only the final reading has it.
	StandIn faults.Role `json:"stand_in,omitempty"`
}

// CountEffects returns how often a consumer applied an event. The argument applied is the result of the manifest's
// applied query.
func CountEffects(applied []Effect, eventID, consumer string) (n int) {
	for _, e := range applied {
		if e.EventID == eventID && e.Consumer == consumer {
			n += e.Count
		}
	}
	return n
}

// Backlog is what the broker still holds for one consumer. Pending messages are not delivered yet. Unacked
// messages are delivered but not acknowledged.
type Backlog struct {
	Consumer string `json:"consumer"`
	Pending  int64  `json:"pending"`
	Unacked  int64  `json:"unacked"`
	// PassedOver is the number of messages that the consumer has skipped. A consumer skips messages if its process
	// dies before committing an offset, and the new process is configured to start at the newest message.
	PassedOver int64 `json:"passed_over,omitempty"`
	// Abandoned means that nobody will ever consume this backlog. It belonged to a process that died, and the new
	// process has created a new consumer.
	Abandoned bool `json:"abandoned,omitempty"`
	// Untimed means that these messages wait for the target alone, and for no timer of the broker or of the harness.
	Untimed bool `json:"untimed,omitempty"`
}

// Holds reports whether the broker still has a message that the consumer may receive or has not acknowledged.
func (b Backlog) Holds() bool { return !b.Abandoned && (b.Pending != 0 || b.Unacked != 0) }

// HoldsTimedMessage reports whether a message may be waiting for a timer of the broker or of the harness.
func HoldsTimedMessage(backlogs []Backlog) bool {
	return slices.ContainsFunc(backlogs, func(b Backlog) bool { return b.Holds() && !b.Untimed })
}

// CountSubscriptions returns the number of backlogs that are not abandoned.
func CountSubscriptions(backlogs []Backlog) (n int) {
	for _, b := range backlogs {
		if !b.Abandoned {
			n++
		}
	}
	return n
}

// MaxStateRows is how many of the rows that differ a [State] lists for each query.
const MaxStateRows = 10

// State compares the results of the manifest's queries state.expected and state.actual.
type State struct {
	Expected StateRows `json:"expected"`
	Actual   StateRows `json:"actual"`
	// Digest changes whenever the result of state.actual does. IsInitial means that this result is the same as before the
	// first order.
	Digest    string `json:"digest"`
	IsInitial bool   `json:"initial,omitempty"`
	// Program is set if the manifest has the key consumers. Expected and Actual then describe this program, which is the first
	// whose queries differ. Digest covers all programs, and IsInitial is true if it is for any of them.
	Program faults.Role `json:"program,omitempty"`
}

// StateRows describes the result of one of the two queries.
type StateRows struct {
	Count int `json:"count"`
	// UnmatchedCount is the number of rows that the other query does not return. Unmatched has the first of them, as
	// PostgreSQL writes a row: (c1,2).
	UnmatchedCount int      `json:"unmatched_count,omitempty"`
	Unmatched      []string `json:"unmatched,omitempty"`
}

// Differs reports whether the two queries returned different rows. It is false for nil.
func (s *State) Differs() bool {
	return s != nil && s.Expected.UnmatchedCount+s.Actual.UnmatchedCount > 0
}

// DescribeDifference returns one clause for each query that has unmatched rows, with at most maxRows of these rows.
func (s *State) DescribeDifference(maxRows int) (clauses []string) {
	describe := func(query, other string, rows StateRows) {
		shown := rows.Unmatched[:min(maxRows, len(rows.Unmatched))]
		list := strings.Join(shown, " ")
		if more := rows.UnmatchedCount - len(shown); more > 0 {
			list += fmt.Sprintf(" and %d more", more)
		}
		if rows.UnmatchedCount > 0 {
			clauses = append(clauses, fmt.Sprintf("state.%s returns %s, which state.%s does not", query, list, other))
		}
	}
	describe("expected", "actual", s.Expected)
	describe("actual", "expected", s.Actual)
	return clauses
}

// HasStateEverAgreed reports whether a reading shows that the two queries agreed on a state that an order had changed.
// Only then is it known that they describe the same thing.
func HasStateEverAgreed(readings []*Event) bool {
	return slices.ContainsFunc(readings, func(e *Event) bool {
		return e.Ledger.State != nil && !e.Ledger.State.Differs() && !e.Ledger.State.IsInitial
	})
}
