package outboxrow

import (
	"strings"
)

// These constants are the values of [Summary.Kind]. They have no type, because that field is public as a string.
const (
	Insert   = "insert"
	Update   = "update"
	Delete   = "delete"
	Truncate = "truncate"
	Message  = "message" // a logical decoding message, which has no table
)

// Change is one row that a transaction changed. The engines, the ledgers, the footprints and init all use this type.
type Change struct {
	Summary
	// SQLName is the name by which a query reaches the table or its partition, quoted where SQL needs that.
	SQLName string
	// Text has each column with its type and its value, as in id[integer]:1 ref[text]:'o1'. Every engine writes the form and
	// the types that [Parse] reads. Bytes that hold text are decoded.
	Text string
	// Definition and Row are set by [Change.In], because most readers need neither the catalog nor the columns.
	Definition *Table
	Row        Row
}

// NewChange returns a change as an engine's log shows it. The table's name has no schema.
func NewChange(kind, table, sqlName, text string) Change {
	return Change{Summary: Summary{Kind: kind, Table: table}, SQLName: sqlName, Text: text}
}

// In returns the change with its columns, as a change of that table. A partition's row thus becomes one of the whole table.
func (c Change) In(t *Table) Change {
	c.Table, c.Definition, c.Row = t.BareName, t, c.ParseRow()
	return c
}

// ParseRow reads the columns from the text.
func (c Change) ParseRow() Row {
	if c.Kind == Message {
		return ParseMessage(c.Text)
	}
	return Parse(c.Text)
}

// Identity is [Row.Identity] for a result of [Change.In].
func (c Change) Identity() string {
	return c.Row.Identity(c.Definition.Name, c.Definition.Key, c.Definition.Unique)
}

// Summary is the part of a [Change] that a history stores. It has the orders that the row names, and none of its values.
type Summary struct {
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
func (s Summary) Adds() bool { return s.Kind == Insert || s.Kind == Message }

// TableInSQL returns the row's table as statements name it.
func (s Summary) TableInSQL() string {
	if s.Database == "" {
		return s.Table
	}
	return strings.TrimPrefix(s.Table, s.Database+"/")
}
