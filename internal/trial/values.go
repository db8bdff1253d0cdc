package trial

import (
	"context"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/outboxtest/outboxtest/internal/stack"
)

// query is one of the manifest's. It returns from least to most columns.
type query struct {
	stage       Stage
	sql         string
	least, most int
	returns     string // for people
}

// each hands over the values of every row.
func (q query) each(ctx context.Context, conn *stack.Conn, take func(values []any) error) error {
	wrong := func(what, mend string) error {
		return &TargetError{Stage: q.stage, What: "the " + string(q.stage) + " query" + what, Mend: mend}
	}
	rows, err := conn.Query(ctx, q.sql)
	if err != nil {
		return wrong(" fails: "+err.Error(), "it returns "+q.returns)
	}
	defer rows.Close()
	for n := 1; rows.Next(); n++ {
		switch values, err := rows.Values(); {
		case err != nil:
			return wrong("'s rows cannot be read: "+err.Error(), "")
		case len(values) < q.least || len(values) > q.most:
			return wrong(fmt.Sprintf(" returns %d columns", len(values)), "it returns "+q.returns)
		case n > maxRows:
			return wrong(fmt.Sprintf(" returns more than %d rows", maxRows), "")
		default:
			if err := take(values); err != nil {
				return err
			}
		}
	}
	if err := rows.Err(); err != nil {
		return wrong(" fails: "+err.Error(), "")
	}
	return nil
}

// text is a column's value as the event's fields would spell it.
func text(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case []byte:
		return string(v)
	case [16]byte: // uuid
		h := hex.EncodeToString(v[:])
		return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
	case pgtype.Numeric:
		if n, err := v.Value(); err == nil {
			return fmt.Sprint(n)
		}
	}
	return fmt.Sprint(v)
}

// number reads a count in any of the types that a query may give it.
func number(v any) (int64, bool) {
	switch v := v.(type) {
	case int64:
		return v, true
	case int32:
		return int64(v), true
	case int16:
		return int64(v), true
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	case pgtype.Numeric:
		n, err := v.Int64Value()
		return n.Int64, err == nil && n.Valid
	}
	n, err := strconv.ParseInt(fmt.Sprint(v), 10, 64)
	return n, err == nil
}
