package history

import (
	"slices"
	"strings"
	"time"
)

// Commit is a transaction that the server's own log says has committed, however it was asked to.
type Commit struct {
	// Position is its place in that log, At when it committed, as [Event.At] counts.
	Position uint64        `json:"position"`
	At       time.Duration `json:"at_ns"`
	// Rows are the changed rows that name orders of the trial.
	Rows []Changed `json:"rows,omitempty"`
	// Others are the changes of rows that name none, once for each table and kind.
	Others []Changed `json:"others,omitempty"`
}

// Changed is a row that a transaction changed, and the orders that it names.
type Changed struct {
	Table  string   `json:"table"`
	Kind   string   `json:"kind"` // insert, update, delete, truncate, or message: one of logical decoding, without a table
	Orders []string `json:"orders,omitempty"`
	// Consumer is the one of several whose name is a value of the row. It is for people, and decides no verdict.
	Consumer string `json:"consumer,omitempty"`
}

// Adds reports whether the row is a new one.
func (r Changed) Adds() bool { return r.Kind == "insert" || r.Kind == "message" }

// Names reports whether a row of the transaction names the order.
func (c Commit) Names(order string) bool {
	return slices.ContainsFunc(c.Rows, func(r Changed) bool { return slices.Contains(r.Orders, order) })
}

// ChangesOf names what a transaction did, as "insert orders, insert outbox".
func ChangesOf(c Commit) string {
	var list []string
	for _, r := range slices.Concat(c.Rows, c.Others) {
		if text := strings.TrimSpace(r.Kind + " " + r.Table); !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return strings.Join(list, ", ")
}

// Commits are those that the last reading of the server's log told; nil where there was none.
func Commits(h []Event) []Commit {
	for _, e := range slices.Backward(h) {
		if e.Ledger != nil && e.Ledger.Name == LedgerCommits {
			return e.Ledger.Commits
		}
	}
	return nil
}
