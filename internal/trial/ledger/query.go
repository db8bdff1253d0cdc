package ledger

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// maxRows is the maximum number of rows that are read from a ledger. That is ten for each order of the
// largest scenario, so a query that returns more rows is wrong.
const maxRows = 100_000

// query is one of the manifest's queries.
type query struct {
	stage                  target.Stage
	sql                    string
	minColumns, maxColumns int
	expectedColumns        string // the expected columns, for error messages
}

// rowCache remembers what the rows of one query were converted to. A trial runs each query after every order, and
// nearly all rows are then the same as before. The zero value is ready to use, and is safe for concurrent use.
type rowCache[T any] struct {
	mu           sync.Mutex
	entryByBytes map[string]T
	lastRowCount int
}

// read runs the query, and calls convert with the values of each row that is new. After an error it also returns the
// entries so far.
func (c *rowCache[T]) read(ctx context.Context, db database.Database, q query, convert func(values []any) (T, error)) (entries []T, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entryByBytes == nil || len(c.entryByBytes) > maxRows { // a query may return other values every time
		c.entryByBytes = map[string]T{}
	}
	rows, err := db.Query(ctx, q.sql)
	if err != nil {
		return nil, q.errorThat(" fails: "+err.Error(), "it returns "+q.expectedColumns)
	}
	defer rows.Close()
	entries = slices.Grow(entries, c.lastRowCount)
	for key := []byte(nil); rows.Next(); {
		if len(entries) == maxRows {
			return entries, q.errorThat(fmt.Sprintf(" returns more than %d rows", maxRows), "")
		}
		key = appendRowBytes(key[:0], rows.RawValues())
		entry, isKnown := c.entryByBytes[string(key)]
		if !isKnown {
			values, err := q.valuesOf(rows)
			if err != nil {
				return entries, err
			}
			if entry, err = convert(values); err != nil {
				return entries, err
			}
			c.entryByBytes[string(key)] = entry
		}
		entries = append(entries, entry)
	}
	if err := rows.Err(); err != nil {
		return entries, q.errorThat(" fails: "+err.Error(), "")
	}
	c.lastRowCount = len(entries)
	return entries, nil
}

// appendRowBytes appends the columns of a row in such a way that different rows give different bytes.
func appendRowBytes(key []byte, columns [][]byte) []byte {
	for _, column := range columns {
		length := len(column)
		if column == nil {
			length = -1 // NULL
		}
		key = append(binary.AppendVarint(key, int64(length)), column...)
	}
	return key
}

// valuesOf returns the values of the current row.
func (q query) valuesOf(rows database.Rows) ([]any, error) {
	values, err := rows.Values()
	switch {
	case err != nil:
		return nil, q.errorThat("'s rows cannot be read: "+err.Error(), "")
	case len(values) < q.minColumns || len(values) > q.maxColumns:
		return nil, q.errorThat(fmt.Sprintf(" returns %d columns", len(values)), "it returns "+q.expectedColumns)
	}
	return values, nil
}

func (q query) errorThat(what, fix string) error {
	return &target.TargetError{Stage: q.stage, What: "the " + string(q.stage) + " query" + what, Mend: fix}
}

var (
	// multiTableKeywordPattern is a pattern for the SQL keywords with which a query may read more than one table.
	multiTableKeywordPattern = lazyregexp.New(`(?i)\b(join|union|intersect|except|with|lateral|exists)\b|\(\s*select\b`)
	fromKeywordPattern       = lazyregexp.New(`(?i)\bfrom\b`)
	endOfFromClausePattern   = lazyregexp.New(`(?i)\b(where|order|group|limit)\b`)
)

// OrderTable returns the table that the manifest's `committed` query reads. The table name is written as the
// proxies write it in the labels of SQL requests. The result is empty if the query reads several tables, or is too
// complex to analyse.
func OrderTable(committed string, kind databases.Kind) string {
	if multiTableKeywordPattern.MatchString(committed) {
		return ""
	}
	table, one := strings.CutPrefix(engines.Of(kind).Label(committed), "select ")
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
