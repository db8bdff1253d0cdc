package ledger

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// maxOrdinaryRowEnds is how many rows of ordinary orders show what a row looks like when it is marked as sent.
const maxOrdinaryRowEnds = 20

// followedRow is an order's outbox row, from the order's commit to the end of the trial.
type followedRow struct {
	order, table    string
	written, latest outboxrow.Row
	isDeleted       bool
}

// tableColumn is a value in a table. An update or a delete that names no order is matched with a row by its first column.
type tableColumn struct {
	table string
	outboxrow.Column
}

// ends returns what had become of the rows of the poison orders, and of a few ordinary ones, by the end of the trial.
func (o outboxRows) ends(view *history.View) (ends []history.RowEnd) {
	rows := o.rowsToFollow(view)
	byOrder, byValue := map[string]*followedRow{}, map[tableColumn][]*followedRow{}
	index := func(r *followedRow, version outboxrow.Row) {
		for _, c := range version {
			if !slices.Contains(r.latest, c) {
				byValue[tableColumn{r.table, c}] = append(byValue[tableColumn{r.table, c}], r)
			}
		}
		r.latest = version
	}
	for _, r := range rows {
		byOrder[r.order] = r
		index(r, r.written)
	}
	for _, c := range slices.Concat(o.transactions...) {
		if c.Kind != history.ChangeUpdate && c.Kind != history.ChangeDelete {
			continue
		}
		version := c.ParseRow()
		if len(version) == 0 {
			continue
		}
		switch candidates := byValue[tableColumn{c.Table, version[0]}]; {
		case c.Kind == history.ChangeDelete:
			for _, r := range candidates {
				r.isDeleted = r.isDeleted || r.latest.HasKey(version)
			}
		case len(c.Orders) == 1 && byOrder[c.Orders[0]] != nil && byOrder[c.Orders[0]].table == c.Table:
			index(byOrder[c.Orders[0]], version)
		case len(c.Orders) == 0 && len(candidates) == 1:
			index(candidates[0], version)
		}
	}
	for _, r := range rows {
		ends = append(ends, history.RowEnd{Order: r.order, Marks: r.latest.MarksSince(r.written), Deleted: r.isDeleted})
	}
	return ends
}

func (o outboxRows) rowsToFollow(view *history.View) (rows []*followedRow) {
	ordinary := 0
	for _, call := range view.Calls {
		order := call.Call.Order
		written := o.writtenWithOrder[order]
		if len(written) == 0 || !view.Excuses.IsPoison(order) && (view.Excuses.Cover(order) || ordinary == maxOrdinaryRowEnds) {
			continue
		}
		if !view.Excuses.IsPoison(order) {
			ordinary++
		}
		// Of several rows, the one that names the order is most likely to hold its event.
		c := written[max(0, slices.IndexFunc(written, func(c outboxrow.Change) bool { return len(c.Orders) > 0 }))]
		rows = append(rows, &followedRow{order: order, table: c.Table, written: c.ParseRow()})
	}
	return rows
}
