package history

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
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
	ChangeInsert   = outboxrow.Insert
	ChangeUpdate   = outboxrow.Update
	ChangeDelete   = outboxrow.Delete
	ChangeTruncate = outboxrow.Truncate
	ChangeMessage  = outboxrow.Message
)

// Changed is the part of a changed row that a history stores.
type Changed = outboxrow.Summary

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

// A history stores these results of [outboxrow.Compare].
type (
	Mismatch   = outboxrow.Mismatch
	Alteration = outboxrow.Alteration
)

// These constants are the values of [Alteration].
const (
	AlterationRounded = outboxrow.AlterationRounded
	AlterationShifted = outboxrow.AlterationShifted
	AlterationStale   = outboxrow.AlterationStale
	AlterationOther   = outboxrow.AlterationOther
)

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
