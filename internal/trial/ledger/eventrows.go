package ledger

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file finds the order of an event that names only another row of its transaction. That row may be deleted at any time, so only
// the database's log can tell.

// learnNamesFor runs when d has read the log of its destination.
func (r *Reader) learnNamesFor(ctx context.Context, d *Reader) error {
	if d.EventReader == nil || d.EventReader.Row == "" {
		return nil
	}
	isUnknown := func(m history.Message) bool { return strings.HasPrefix(r.OrderToken(m.Order), d.EventReader.Row+"=") }
	if !r.isFinalReading() && !slices.ContainsFunc(d.LastSnapshot.BrokerLog, isUnknown) { // a lost publish needs its name only in the end
		return nil
	}
	orderByName, err := r.readEventRows(ctx, d.EventReader.Row)
	for name, order := range orderByName {
		if order != "" && r.orders.addName(name, order) {
			delete(r.lastRecordedByName, history.LedgerCommitted) // the outlook looks at unknown names again when it gets this ledger
		}
	}
	for _, m := range d.LastSnapshot.BrokerLog {
		if order, hasRow := orderByName[m.Order]; hasRow && order == "" && r.isFinalReading() {
			r.Recorder.AddProblem(fmt.Sprintf("an event names the row %s, whose transaction does not show one order: put the order's id into the message", m.Order))
			break
		}
	}
	return err
}

func (r *Reader) readEventRows(ctx context.Context, row string) (map[string]string, error) {
	if err := r.Commits.Err(); err != nil {
		return nil, &target.TargetError{Stage: target.StageLog, What: fmt.Sprintf("event.row needs the database's log, but %v", err), Mend: "leave out the server's URL"}
	}
	_, commits, err := r.Commits.readWithValues(ctx)
	if err != nil || len(r.LastSnapshot.CommittedRows) == 0 { // the app may still have to create its tables
		return nil, err
	}
	table, column, _ := manifest.SplitEventRow(row) // the manifest's check has read it
	tables, err := r.Commits.namesInLog(ctx, table)
	if err != nil {
		return nil, err
	}
	orderByName, hasColumn := eventRows{row, column, tables}.findOrders(commits)
	if len(tables) == 0 || !hasColumn {
		return nil, &target.TargetError{Stage: target.StageLog, What: fmt.Sprintf("event.row is %q, but the database has no such column", row), Mend: "write the column whose value event.order selects"}
	}
	return orderByName, nil
}

// eventRows is the manifest's event.row, with the names of the table and its partitions.
type eventRows struct {
	row, column string
	tables      []string
}

// findOrders returns the order of each row that was added, or "" if its transaction is about none or about several.
func (e eventRows) findOrders(commits [][]outboxrow.Change) (orderByName map[string]string, hasColumn bool) {
	orderByName = map[string]string{}
	for _, changes := range commits {
		var together []string
		for _, c := range changes { // a retry may add a new row, and change only the old one
			together = append(append(together, c.Orders...), orderByName[e.nameOf(c)])
		}
		inTransaction := ordersOfTokens(together)
		for _, c := range changes {
			if !c.Adds() || !slices.Contains(e.tables, c.Table) {
				continue
			}
			if !slices.ContainsFunc(c.ParseRow(), e.isColumn) {
				return nil, false
			}
			if name := e.nameOf(c); name != "" {
				orderByName[name] = onlyOrder(ordersOfTokens(c.Orders), inTransaction)
			}
		}
	}
	return orderByName, true
}

func (e eventRows) isColumn(c outboxrow.Column) bool { return strings.EqualFold(c.Name, e.column) }

func (e eventRows) nameOf(c outboxrow.Change) string {
	if !slices.Contains(e.tables, c.Table) {
		return ""
	}
	row := c.ParseRow()
	if i := slices.IndexFunc(row, e.isColumn); i >= 0 {
		return manifest.NameByRow(e.row, row[i].Value)
	}
	return ""
}

// onlyOrder returns "" unless the row belongs to exactly one order.
func onlyOrder(inRow, inTransaction []string) string {
	if owners := outboxrow.Owners(inRow, inTransaction); len(owners) == 1 {
		return owners[0]
	}
	return ""
}

func ordersOfTokens(tokens []string) (orders []string) {
	for _, token := range tokens {
		if _, order := manifest.SplitToken(token); order != "" {
			orders = append(orders, order)
		}
	}
	slices.Sort(orders)
	return slices.Compact(orders)
}
