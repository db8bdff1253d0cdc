package manifest

import (
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// RowChange is the long form of [Operation.Changes], as in "set orders.status = paid by ref". Unlike a table's name, it counts
// whichever process commits it, and also after the answer.
type RowChange struct {
	Kind  RowChangeKind
	Table string
	// Column and Value belong to [SetsColumn]. Without a value, any change of the column counts.
	Column, Value string
	// OrderColumn holds the order's name, or the key of its row. With Through, it holds the value of that column instead.
	OrderColumn string
	Through     RowLink
}

// RowLink is a row between an order and a changed row, as in "through shipments.id by order_id". It may be zero.
type RowLink struct{ Table, Column, OrderColumn string }

// RowChangeKind is the first word of a [RowChange].
type RowChangeKind string

// These are the kinds of a [RowChange].
const (
	InsertsRow RowChangeKind = "insert"
	DeletesRow RowChangeKind = "delete"
	SetsColumn RowChangeKind = "set"
)

var rowChangePattern = lazyregexp.New(`^(insert|delete|set) ([^\s.]+)(?:\.([^\s.]+)(?: = (.+?))?)? by (\S+)(?: through ([^\s.]+)\.(\S+) by (\S+))?$`)

// ParseRowChange undoes [RowChange.String]. It takes any other text for the name of a table.
func ParseRowChange(text string) (_ RowChange, isLongForm bool) {
	parts := rowChangePattern.FindStringSubmatch(text)
	if parts == nil || (RowChangeKind(parts[1]) == SetsColumn) != (parts[3] != "") {
		return RowChange{Table: text}, false
	}
	return RowChange{Kind: RowChangeKind(parts[1]), Table: parts[2], Column: parts[3], Value: parts[4], OrderColumn: parts[5], Through: RowLink{parts[6], parts[7], parts[8]}}, true
}

// Matches compares two versions of a row, which have their values by column. A row that does not exist is nil.
func (c RowChange) Matches(before, after map[string]string) bool {
	switch {
	case after == nil:
		return c.Kind == DeletesRow
	case c.Kind != SetsColumn:
		return c.Kind == InsertsRow && before == nil
	}
	return before[c.Column] != after[c.Column] && (c.Value == "" || c.Value == after[c.Column])
}
