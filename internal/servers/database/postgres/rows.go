package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// Query runs a query on the read-only connection.
func (d *Database) Query(ctx context.Context, sql string) (database.Rows, error) {
	rows, err := d.Conn().Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	return textRows{rows}, nil
}

// textRows hides the driver's types of values.
type textRows struct{ pgx.Rows }

func (r textRows) Values() ([]any, error) {
	values, err := r.Rows.Values()
	for i, value := range values {
		oid := r.FieldDescriptions()[i].DataTypeOID
		if _, isNumber := value.(float64); isNumber && (oid == pgtype.JSONOID || oid == pgtype.JSONBOID) {
			value = strings.TrimSpace(string(r.RawValues()[i])) // the float would round a large id
		}
		values[i] = plainValue(value)
	}
	return values, err
}

func plainValue(v any) any {
	switch v := v.(type) {
	case nil, bool, string:
		return v
	case []byte:
		return string(v)
	case float64: // fmt would write a large id with an exponent
		return strconv.FormatFloat(v, 'f', -1, 64)
	case [16]byte:
		return uuid.UUID(v).String()
	case pgtype.Numeric:
		if n, err := v.Value(); err == nil {
			return fmt.Sprint(n)
		}
	}
	return fmt.Sprint(v)
}
