package ledger

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func hasUnnamedUpdate(commits []history.Commit) bool {
	return slices.ContainsFunc(commits, func(c history.Commit) bool {
		return slices.ContainsFunc(c.Others, func(r history.Changed) bool { return r.Kind == history.ChangeUpdate })
	})
}

// readPrimaryKeys returns the columns of each table's primary key, by the table's name without its schema.
func (c *CommitLog) readPrimaryKeys(ctx context.Context) (columnsByTable map[string][]string, err error) {
	const query = `SELECT jsonb_object_agg(relname, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey)))
		FROM pg_index JOIN pg_class ON pg_class.oid = indrelid WHERE indisprimary AND relnamespace::regnamespace::text !~ '^pg_'`
	if err := c.DB.Conn().QueryRow(ctx, query).Scan(&columnsByTable); err != nil {
		return nil, fmt.Errorf("list the primary keys: %w", err)
	}
	return columnsByTable, nil
}

// attributeUpdates sets [history.Changed.AddedWith]. Many outbox rows hold only the id of the order's row, and not the
// order's token. Only the primary key then shows whose row the relay has marked.
func attributeUpdates(commits []history.Commit, printed [][]printedChange, keysByTable map[string][]string) {
	identityOf := func(c printedChange) string {
		key := slices.DeleteFunc(c.row(), func(column outboxrow.Column) bool { return !slices.Contains(keysByTable[c.Table], column.Name) })
		if len(key) == 0 {
			return ""
		}
		return fmt.Sprint(c.Table, key)
	}
	orderByRow := map[string]string{}
	for order, rows := range rowsAddedWithOrders(printed) {
		for _, c := range rows {
			orderByRow[identityOf(c)] = order
		}
	}
	delete(orderByRow, "")
	for i, changes := range printed {
		ordersByTable := map[string][]string{}
		for _, c := range changes {
			if c.Kind != history.ChangeUpdate || len(c.Orders) > 0 {
				continue
			}
			if order, isKnown := orderByRow[identityOf(c)]; isKnown {
				ordersByTable[c.Table] = append(ordersByTable[c.Table], order)
			}
		}
		for j, r := range commits[i].Others {
			if r.Kind == history.ChangeUpdate {
				commits[i].Others[j].AddedWith = slices.Compact(slices.Sorted(slices.Values(ordersByTable[r.Table])))
			}
		}
	}
}
