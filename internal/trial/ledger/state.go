package ledger

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// maxStateRowLength is the number of characters after which a row that differs is cut.
const maxStateRowLength = 200

// StateReader compares the manifest's two state queries. A nil StateReader stands for a manifest without them.
type StateReader struct {
	queries manifest.State
	// comparison is one statement, so that both queries see the same snapshot.
	comparison    string
	areChecked    bool
	initialDigest string
}

// NewStateReader returns nil if the manifest has no state queries.
func NewStateReader(queries *manifest.State) *StateReader {
	if queries == nil {
		return nil
	}
	summary := func(own, other string) string {
		return fmt.Sprintf(`(SELECT count(*) FROM outboxtest_%[1]s), (SELECT count(*) FROM (TABLE outboxtest_%[1]s EXCEPT ALL TABLE outboxtest_%[2]s) outboxtest_row),
			ARRAY(SELECT left(outboxtest_row::text, %[3]d) FROM (TABLE outboxtest_%[1]s EXCEPT ALL TABLE outboxtest_%[2]s) outboxtest_row ORDER BY 1 LIMIT %[4]d)`,
			own, other, maxStateRowLength, history.MaxStateRows)
	}
	comparison := fmt.Sprintf(`WITH outboxtest_expected AS (%s), outboxtest_actual AS (%s)
		SELECT %s, %s, (SELECT coalesce(sum(hashtextextended(outboxtest_actual::text, 0)), 0)::text FROM outboxtest_actual)`,
		asSubquery(queries.Expected), asSubquery(queries.Actual), summary("expected", "actual"), summary("actual", "expected"))
	return &StateReader{queries: *queries, comparison: comparison, initialDigest: "0"}
}

// asSubquery returns a query that another one can contain. The line break ends a comment, and PostgreSQL allows no
// statement that writes in this place.
func asSubquery(sql string) string {
	return "SELECT * FROM (" + strings.TrimRight(sql, "; \t\r\n") + "\n) outboxtest_query"
}

// RememberInitial notes the state before the first order. If the app has yet to create its tables, that state is empty.
func (r *StateReader) RememberInitial(ctx context.Context, conn *postgres.Conn) {
	if state, _ := r.Read(ctx, conn); state != nil { // each later reading reports a bad query
		r.initialDigest = state.Digest
	}
}

// Read compares the two queries.
func (r *StateReader) Read(ctx context.Context, conn *postgres.Conn) (*history.State, error) {
	if r == nil {
		return nil, nil
	}
	if !r.areChecked {
		if err := r.checkQueries(ctx, conn); err != nil {
			return nil, err
		}
		r.areChecked = true
	}
	var s history.State
	expected, actual := &s.Expected, &s.Actual
	if err := conn.QueryRow(ctx, r.comparison).Scan(&expected.Count, &expected.UnmatchedCount, &expected.Unmatched,
		&actual.Count, &actual.UnmatchedCount, &actual.Unmatched, &s.Digest); err != nil {
		return nil, stateError("state.expected and state.actual cannot be compared: "+err.Error(),
			"run both queries by hand, and give their columns the same types, with casts such as ::text or ::jsonb")
	}
	s.IsInitial = s.Digest == r.initialDigest
	return &s, nil
}

// checkQueries runs each query alone, so that an error can name the one that is wrong.
func (r *StateReader) checkQueries(ctx context.Context, conn *postgres.Conn) error {
	expected, err := countStateColumns(ctx, conn, "state.expected", r.queries.Expected)
	if err != nil {
		return err
	}
	actual, err := countStateColumns(ctx, conn, "state.actual", r.queries.Actual)
	if err == nil && actual != expected {
		return stateError(fmt.Sprintf("state.expected returns %d columns, and state.actual returns %d", expected, actual), "select the same columns, in the same order")
	}
	return err
}

func countStateColumns(ctx context.Context, conn *postgres.Conn, key, sql string) (int, error) {
	fails := func(err error) error {
		return stateError("the query "+key+" fails: "+err.Error(), "run it by hand: it must be one SELECT that returns the rows of the state")
	}
	rows, err := conn.Query(ctx, asSubquery(sql)+" LIMIT 0")
	if err != nil {
		return 0, fails(err)
	}
	defer rows.Close()
	columns := rows.FieldDescriptions()
	for _, c := range columns {
		if c.DataTypeOID == pgtype.TimestampOID || c.DataTypeOID == pgtype.TimestamptzOID {
			return 0, stateError(fmt.Sprintf("the column %s of %s is a time", c.Name, key),
				"leave it out of both queries: the harness moves the times in rows, so they would differ although the consumer is correct")
		}
	}
	if rows.Close(); rows.Err() != nil {
		return 0, fails(rows.Err())
	}
	return len(columns), nil
}

func stateError(what, fix string) error {
	return &target.TargetError{Stage: target.StageApplied, What: what, Mend: fix}
}
