package history

import (
	"slices"
	"strings"
)

// Tables tells the orders and the outbox from the other tables that an app writes, such as an audit trail.
type Tables struct {
	// Committed names the tables of the orders, and Asked those that whoever publishes looks into.
	Committed, Asked string
}

// TablesOf reads them off the manifest's queries and off the requests of the role that publishes.
func TablesOf(h []Event, publisher, committed, pending string) Tables {
	asked := []string{pending}
	for _, e := range h {
		w := e.Wire
		if w != nil && w.What == WireRequest && RoleOf(w.Link) == publisher && ServerOf(w.Link) == "postgres" &&
			!strings.HasPrefix(w.Label, "insert") && !slices.Contains(asked, w.Label) {
			asked = append(asked, w.Label)
		}
	}
	return Tables{committed, strings.Join(asked, " ")}
}

// OfOrders reports whether the row is in a table of the orders.
func (t Tables) OfOrders(r Changed) bool { return mentions(t.Committed, r.Table) }

// AskedFor reports whether whoever publishes looks into the row's table.
func (t Tables) AskedFor(r Changed) bool { return mentions(t.Asked, r.Table) }

// OutboxRow finds the new row that stands for an order's event, and its place among the order's commits; -1 where
// there is none. A table that is asked for comes first, then a row that names an order, then one in the order's own
// transaction. The second sign alone is not sure: an audit trail has it too.
func (t Tables) OutboxRow(commits []Commit) (at int, row Changed, sure bool) {
	const together, named, asked = 1, 2, 4
	at, most := -1, -1
	for i, c := range commits {
		for _, r := range slices.Concat(c.Rows, c.Others) {
			signs := named * min(1, len(r.Orders))
			if slices.ContainsFunc(c.Rows, t.OfOrders) {
				signs += together
			}
			if r.Table == "" || t.AskedFor(r) {
				signs += asked
			}
			if r.Adds() && !t.OfOrders(r) && signs > most {
				at, row, most = i, r, signs
			}
		}
	}
	return at, row, most > 0 && most != named
}

// mentions reports whether a name is a word of a text.
func mentions(text, name string) bool {
	return slices.Contains(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\r\n\".,;()", r) }), strings.ToLower(name))
}
