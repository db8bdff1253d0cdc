package database

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// ReadRow returns what a row of the commit log holds now, or nil if it is gone. Its table must have a primary key.
func ReadRow(ctx context.Context, db Database, logged outboxrow.Change) (row outboxrow.Row, _ error) {
	var columns, conditions []string
	table, copier := logged.Definition, db.NewCopier()
	for _, c := range logged.Row {
		if columns = append(columns, table.SQL(c.Name)); slices.Contains(table.Key, c.Name) {
			conditions = append(conditions, table.SQL(c.Name)+" = "+copier.Literal(c.Type, c.Value))
		}
	}
	rows, err := db.Query(ctx, fmt.Sprintf("SELECT %s FROM %s WHERE %s", strings.Join(columns, ", "), logged.SQLName, strings.Join(conditions, " AND ")))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if !rows.Next() {
		return nil, rows.Err()
	}
	values, err := rows.Values()
	for i, value := range values {
		row = append(row, outboxrow.Column{Name: logged.Row[i].Name, Type: logged.Row[i].Type, Value: Text(value), IsNull: value == nil})
	}
	return row, err
}
