package ledger

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file reads the commits of an operation that has the key changes.

// countInLog returns for each order how often the operation has committed.
func (r *Reader) countInLog(ctx context.Context, operation, changes string) (map[string]int, error) {
	c := r.Commits
	if err := c.Err(); err != nil {
		return nil, &target.TargetError{Stage: target.StageCommitted, What: fmt.Sprintf("%s.changes needs the database's log, but %v", manifest.OperationKey(operation), err), Mend: "write committed in its place, or leave out the server's URL"}
	}
	change, isOneChange := manifest.ParseRowChange(changes)
	tables, err := c.namesInLog(ctx, change.Table)
	if err != nil {
		return nil, err
	}
	if !isOneChange {
		return c.countCallsThatChanged(ctx, operation, tables)
	}
	keys, err := c.DB.PrimaryKeys(ctx)
	if err != nil {
		return nil, err
	}
	_, printed, err := c.readWithValues(ctx)
	if err != nil {
		return nil, err
	}
	rows, counts := slices.Concat(printed...), map[string]int{}
	names := namesInMatchingRows(change, rowsOfTables(rows, tables), keys)
	if link := change.Through; link.Table != "" {
		if tables, err = c.namesInLog(ctx, link.Table); err != nil {
			return nil, err
		}
		names = namesThrough(link, names, rowsOfTables(rows, tables))
	}
	orderByKey := ordersByKey(rows, c.OrderTable, keys[c.OrderTable])
	for _, name := range names {
		counts[cmp.Or(orderByKey[name], r.orderOfValue(name))]++
	}
	return counts, nil
}

func rowsOfTables(rows []outboxrow.Change, tables []string) []outboxrow.Change {
	return lists.Keep(rows, func(row outboxrow.Change) bool { return slices.Contains(tables, row.Table) })
}

// namesThrough replaces each value by the order's column of the link's row that has had it.
func namesThrough(link manifest.RowLink, values []string, rows []outboxrow.Change) (names []string) {
	nameByValue := map[string]string{}
	for _, row := range rows {
		if held := valuesAfter(row, nil); held[link.OrderColumn] != "" {
			nameByValue[held[link.Column]] = held[link.OrderColumn]
		}
	}
	for _, value := range values {
		if name := nameByValue[value]; name != "" {
			names = append(names, name)
		}
	}
	return names
}

// countCallsThatChanged returns for each order how many calls of an operation have changed a row of the tables.
func (c *CommitLog) countCallsThatChanged(ctx context.Context, operation string, tables []string) (map[string]int, error) {
	rowsByCall, err := c.rowsByCall(ctx)
	counts := map[string]int{}
	for token, rows := range rowsByCall {
		hasChanged := slices.ContainsFunc(rows, func(row outboxrow.Change) bool { return slices.Contains(tables, row.Table) && !row.IsSame })
		if name, order := manifest.SplitToken(token); name == operation && hasChanged {
			counts[order]++
		}
	}
	return counts, err
}

// ordersByKey reads the keys of the orders' rows from the log, because the manifest's committed query need not return them.
func ordersByKey(rows []outboxrow.Change, table string, key []string) map[string]string {
	orders := map[string]string{}
	for _, row := range lists.Keep(rows, outboxrow.Change.Adds) {
		if row.Table == table && len(row.Orders) == 1 && len(key) == 1 {
			_, order := manifest.SplitToken(row.Orders[0])
			orders[valuesAfter(row, nil)[key[0]]] = order
		}
	}
	return orders
}

// namesInMatchingRows returns the value of the order's column for each time that the change was made.
func namesInMatchingRows(change manifest.RowChange, rows []outboxrow.Change, keysByTable map[string][]string) (names []string) {
	valuesByRow := map[string]map[string]string{}
	for _, row := range rows {
		identity := identityOf(row, keysByTable)
		before := valuesByRow[identity]
		after := valuesAfter(row, before)
		name := after[change.OrderColumn]
		if row.Kind == outboxrow.Delete {
			after = nil
		}
		if name != "" && change.Matches(before, after) {
			names = append(names, name)
		}
		if identity != "" {
			valuesByRow[identity] = after
		}
	}
	return names
}

// valuesAfter starts from the earlier values, because the log has only the key of a deleted row, and omits a large value that stays.
func valuesAfter(row outboxrow.Change, before map[string]string) map[string]string {
	values := map[string]string{}
	maps.Copy(values, before)
	for _, column := range row.ParseRow() {
		if delete(values, column.Name); !column.IsNull {
			values[column.Name] = column.Value
		}
	}
	return values
}
