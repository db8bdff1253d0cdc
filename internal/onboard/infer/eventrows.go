package infer

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// eventRows are the rows that were added together with a change of an order. A message may hold only the key of such a row.
type eventRows struct {
	// columns are the possible values of event.row.
	columns []string
	// orderByName has the value of [OrderRows.Column] for each result of [manifest.NameByRow].
	orderByName map[string]string
}

func (s Seen) eventRowsOf(o OrderRows) eventRows {
	ordersByTransaction := map[int][]string{}
	for _, c := range lists.Keep(s.Changes, func(c Change) bool { return c.Definition == o.Table }) {
		ordersByTransaction[c.Transaction] = append(ordersByTransaction[c.Transaction], valueOf(c.Row, o.Column))
	}
	e := eventRows{orderByName: map[string]string{}}
	for _, c := range s.inserts(func(c Change) bool { return c.Definition != o.Table }) {
		var named []string
		if i := slices.IndexFunc(s.Orders, func(order Order) bool { return hasToken(c.Text, order.Token) }); i >= 0 {
			named = o.values(o.Column)[i : i+1]
		}
		if orders := outboxrow.Owners(named, ordersByTransaction[c.Transaction]); len(orders) == 1 {
			e.add(c, orders[0])
		}
	}
	return e
}

func (e *eventRows) add(c Change, order string) {
	for _, column := range lists.Keep(c.Row, canBeID) {
		if !slices.Contains(c.Definition.Unique, column.Name) {
			continue
		}
		row := c.Definition.BareName + "." + column.Name
		if e.orderByName[manifest.NameByRow(row, column.Value)] = order; !slices.Contains(e.columns, row) {
			e.columns = append(e.columns, row)
		}
	}
}

// orderOf returns "" unless such a row has the value in the column.
func (e eventRows) orderOf(column, value string) string {
	return e.orderByName[manifest.NameByRow(column, value)]
}

// findEvents tries the other rows of the orders' transactions only if no message names an order's own row. In what may be a cache, such
// a key is often just a signal for the relay, so a consumer must have got it.
func (s Seen) findEvents(rows OrderRows, outbox []Change, messages []Message, each string) (naming, func(Message) bool) {
	n, isEvent := s.findOutboxEvents(rows, outbox, messages, each)
	if len(n.events) > 0 || s.MayBeCache && len(s.Delivered) == 0 {
		return n, isEvent
	}
	rows.others = s.eventRowsOf(rows)
	return s.findOutboxEvents(rows, outbox, messages, each)
}

func (n naming) isByOtherRow() bool { return slices.Contains(n.orders.others.columns, n.column) }

// keysFor returns the keys by which a trial finds the order of such an event.
func (s Seen) keysFor(n naming) (committed, order, row Key) {
	if n.isByOtherRow() {
		return s.committed(n.orders, n.orders.Column), Key{n.field.Rule, fmt.Sprintf("In each order's event, this field held the value of %s.", n.column)},
			Key{n.column, "No message named the order itself. This row was added with it."}
	}
	return s.committed(n.orders, n.column), Key{n.field.Rule, fmt.Sprintf("In each order's event, this field held the value of %s.%s.", n.orders.Table.Name, n.column)}, Key{}
}
