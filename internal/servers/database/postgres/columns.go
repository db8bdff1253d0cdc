package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// This file carries the result of a query to another database.

// QueryColumns returns the result of a query as one list of texts for each column.
func (c *Conn) QueryColumns(ctx context.Context, sql string) ([]any, error) {
	rows, err := c.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns := make([][]*string, len(rows.FieldDescriptions()))
	for rows.Next() {
		for i, raw := range rows.RawValues() { // the connection asks for every value as text
			var text *string
			if raw != nil {
				text = new(string(raw))
			}
			columns[i] = append(columns[i], text)
		}
	}
	var lists []any
	for _, column := range columns {
		lists = append(lists, column)
	}
	return lists, rows.Err()
}

// QueryForColumns returns a query that makes rows of the result of [Conn.QueryColumns], which it takes as its arguments. A
// type that another database may lack, such as an enum, stays text.
func (c *Conn) QueryForColumns(ctx context.Context, columns []pgconn.FieldDescription) (string, error) {
	const firstUserOID = 16384
	var values []string
	for i, column := range columns {
		name := "text"
		if column.DataTypeOID < firstUserOID {
			if err := c.QueryRow(ctx, "SELECT format_type($1, -1)", column.DataTypeOID).Scan(&name); err != nil {
				return "", err
			}
		}
		values = append(values, fmt.Sprintf("unnest($%d::text[])::%s AS column%[1]d", i+1, name))
	}
	return "SELECT " + strings.Join(values, ", "), nil
}
