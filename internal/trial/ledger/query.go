package ledger

import (
	"context"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire/pgwire"
)

// maxRows is the maximum number of rows that are read from a ledger. A trial has few orders, so a query that
// returns more rows is wrong.
const maxRows = 100_000

// query is one of the manifest's queries.
type query struct {
	stage                  target.Stage
	sql                    string
	minColumns, maxColumns int
	expectedColumns        string // the expected columns, for error messages
}

// forEachRow runs the query and calls take with the values of each row.
func (q query) forEachRow(ctx context.Context, conn *postgres.Conn, take func(values []any) error) error {
	queryError := func(what, fix string) error {
		return &target.TargetError{Stage: q.stage, What: "the " + string(q.stage) + " query" + what, Mend: fix}
	}
	rows, err := conn.Query(ctx, q.sql)
	if err != nil {
		return queryError(" fails: "+err.Error(), "it returns "+q.expectedColumns)
	}
	defer rows.Close()
	for n := 1; rows.Next(); n++ {
		switch values, err := rows.Values(); {
		case err != nil:
			return queryError("'s rows cannot be read: "+err.Error(), "")
		case len(values) < q.minColumns || len(values) > q.maxColumns:
			return queryError(fmt.Sprintf(" returns %d columns", len(values)), "it returns "+q.expectedColumns)
		case n > maxRows:
			return queryError(fmt.Sprintf(" returns more than %d rows", maxRows), "")
		default:
			if err := take(values); err != nil {
				return err
			}
		}
	}
	if err := rows.Err(); err != nil {
		return queryError(" fails: "+err.Error(), "")
	}
	return nil
}

// columnValueAsText formats a column's value in the same way as the value appears in a field of an event.
func columnValueAsText(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case []byte:
		return string(v)
	case [16]byte: // a UUID
		h := hex.EncodeToString(v[:])
		return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
	case pgtype.Numeric:
		if n, err := v.Value(); err == nil {
			return fmt.Sprint(n)
		}
	}
	return fmt.Sprint(v)
}

// columnValueAsCount converts a query's result to an int64. The query may return a number, a boolean or a text.
func columnValueAsCount(v any) (int64, bool) {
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

var (
	// multiTableKeywordPattern is a pattern for the SQL keywords with which a query may read more than one table.
	multiTableKeywordPattern = regexp.MustCompile(`(?i)\b(join|union|intersect|except|with|lateral|exists)\b|\(\s*select\b`)
	fromKeywordPattern       = regexp.MustCompile(`(?i)\bfrom\b`)
	endOfFromClausePattern   = regexp.MustCompile(`(?i)\b(where|order|group|limit)\b`)
)

// OrderTable returns the table that the manifest's `committed` query reads. The table name is written as the
// proxies write it in the labels of SQL requests. The result is empty if the query reads several tables, or is too
// complex to analyse.
func OrderTable(committed string) string {
	if multiTableKeywordPattern.MatchString(committed) {
		return ""
	}
	table, one := strings.CutPrefix(pgwire.Label(committed).Label, "select ")
	if !one || strings.ContainsAny(table, " ;(.") || listsSeveralTables(committed, table) {
		return ""
	}
	return table
}

// listsSeveralTables reports whether the query lists tables with commas, or has more than one FROM.
func listsSeveralTables(query, table string) bool {
	found := fromKeywordPattern.FindAllStringIndex(query, -1)
	if len(found) != 1 {
		return true
	}
	rest := query[found[0][1]:]
	if end := endOfFromClausePattern.FindStringIndex(rest); end != nil {
		rest = rest[:end[0]]
	}
	return strings.Contains(rest, ",") || !strings.Contains(strings.ToLower(rest), table)
}
