package history

import (
	"slices"
	"strings"
	"time"
)

// Commit is a transaction that has committed according to the Postgres WAL, whichever statement committed it.
type Commit struct {
	// Position is the WAL position of the commit. At is the time of the commit, measured from the start of the
	// trial.
	Position uint64        `json:"position"`
	At       time.Duration `json:"at_ns"`
	// Call is the token of the call for which the app committed the transaction. It is set only in a trial with operations.
	Call string `json:"call,omitempty"`
	// Rows are the changed rows that name orders of the trial.
	Rows []Changed `json:"rows,omitempty"`
	// Others lists the changes to rows that name no order. The list has one entry for each combination of table
	// and kind of change.
	Others []Changed `json:"others,omitempty"`
}

// These constants are the values of [Changed.Kind].
const (
	ChangeInsert   = "insert"
	ChangeUpdate   = "update"
	ChangeDelete   = "delete"
	ChangeTruncate = "truncate"
	ChangeMessage  = "message" // a logical decoding message, which has no table
)

// Changed is a row that a transaction changed, and the orders that it names.
type Changed struct {
	Table  string   `json:"table"`
	Kind   string   `json:"kind"` // insert, update, delete, truncate or message
	Orders []string `json:"orders,omitempty"`
	// Database is set if the table is in a consumer's own database. It is that consumer's key in the manifest, and Table
	// begins with it, as in consumer/orders.
	Database string `json:"database,omitempty"`
	// Consumer is the consumer whose name appears as a value in the row. The field is set only if the target has
	// several consumers. No verdict depends on this field.
	Consumer string `json:"consumer,omitempty"`
	// AddedWith is set on updates and deletes of rows that name no order. It lists the orders whose commits added these
	// rows, or that the rows named earlier.
	AddedWith []string `json:"added_with,omitempty"`
	// IsSame marks an update that has changed nothing but timestamps. It is set only in a trial with operations.
	IsSame bool `json:"same,omitempty"`
}

// Adds reports whether the row is new.
func (r Changed) Adds() bool { return r.Kind == ChangeInsert || r.Kind == ChangeMessage }

// Names reports whether a row of the transaction names the order.
func (c Commit) Names(order string) bool {
	return slices.ContainsFunc(c.Rows, func(r Changed) bool { return slices.Contains(r.Orders, order) })
}

func (c Commit) changes() []Changed { return slices.Concat(c.Rows, c.Others) }

// DescribeChanges describes what a transaction did, as in "insert orders, insert outbox".
func DescribeChanges(c Commit) string {
	var list []string
	for _, r := range c.changes() {
		if text := strings.TrimSpace(r.Kind + " " + r.Table); !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return strings.Join(list, ", ")
}

// RowEnd says what had become of an order's outbox row by the end of the trial.
type RowEnd struct {
	Order string `json:"order"`
	// Marks are the columns whose values differ from those that the app wrote. A column that holds a state comes with
	// its value, as in status=sent.
	Marks   []string `json:"marks,omitempty"`
	Deleted bool     `json:"deleted,omitempty"`
}

// Alteration says how a value of an event differs from the value in its outbox row.
type Alteration string

// These constants are the values of [Alteration].
const (
	AlterationRounded Alteration = "rounded" // a number has lost digits
	AlterationShifted Alteration = "shifted" // a time is off by the offset of a time zone
	AlterationOther   Alteration = "other"
)

// Mismatch is a key under which an event and its outbox row have different values.
type Mismatch struct {
	Order   string `json:"order"`
	EventID string `json:"event_id,omitempty"`
	// Table is the table of the row. It is empty for a logical decoding message.
	Table string `json:"table,omitempty"`
	// Key is the path of the value in the row, such as invoice or lines[].price.
	Key string `json:"key"`
	// InRow and InEvent are the two values. A long value is cut to the part in which they differ.
	InRow   string     `json:"in_row"`
	InEvent string     `json:"in_event"`
	How     Alteration `json:"how"`
}

// UnequalCopies is an event whose messages in the broker's log differ, and whose id only names its order.
type UnequalCopies struct {
	Order   string `json:"order"`
	EventID string `json:"event_id"`
	// StoredIDs are the ids that only one of the messages has, and that a transaction has written to a new row.
	StoredIDs []StoredID `json:"stored_ids,omitempty"`
}

// StoredID is an id from a message in a row of the database.
type StoredID struct {
	Value  string `json:"value"`
	Column string `json:"column"` // processed_events.event_id
	// Commit is the [Commit.Position] of the transaction that added the row.
	Commit uint64 `json:"commit"`
}
