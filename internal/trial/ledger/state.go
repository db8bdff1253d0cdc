package ledger

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// maxStateRowLength is the number of characters after which a row that differs is cut.
const maxStateRowLength = 200

// StateQueries are two state queries with the databases that they read.
type StateQueries struct {
	manifest.State
	ExpectedIn, ActualIn *postgres.Database
	// Program is the value for [history.State.Program].
	Program faults.Role
}

// StateReader compares the manifest's state queries. It is empty for a manifest without them.
type StateReader []*stateComparison

type stateComparison struct {
	StateQueries
	// sql is one statement, so that two queries on one database see the same snapshot. It is empty until both are checked.
	sql           string
	initialDigest string
}

// NewStateReader returns a reader that has read nothing yet.
func NewStateReader(list []StateQueries) (r StateReader) {
	for _, queries := range list {
		r = append(r, &stateComparison{StateQueries: queries, initialDigest: "0"})
	}
	return r
}

// RememberInitial notes the state before the first order. If the app has yet to create its tables, that state is empty.
func (r StateReader) RememberInitial(ctx context.Context) {
	for _, c := range r {
		if state, _ := c.read(ctx); state != nil { // each later reading reports a bad query
			c.initialDigest = state.Digest
		}
	}
}

// Read compares the queries, and joins the results as [history.State.Program] describes. The result is nil if there are none.
func (r StateReader) Read(ctx context.Context) (all *history.State, _ error) {
	for _, c := range r {
		next, err := c.read(ctx)
		if err != nil {
			return nil, withProgram(err, c.Program)
		}
		if all == nil {
			all = next
			continue
		}
		digest, isInitial := all.Digest+" "+next.Digest, all.IsInitial || next.IsInitial
		if !all.Differs() && next.Differs() {
			all = next
		}
		all.Digest, all.IsInitial = digest, isInitial
	}
	return all, nil
}

func (c *stateComparison) read(ctx context.Context) (*history.State, error) {
	if c.sql == "" {
		if err := c.prepare(ctx); err != nil {
			return nil, err
		}
	}
	var args []any
	if c.ExpectedIn != c.ActualIn {
		var err error
		if args, err = c.ExpectedIn.Conn().QueryColumns(ctx, asSubquery(c.Expected)); err != nil {
			return nil, stateQueryError("state.expected", err)
		}
	}
	s := history.State{Program: c.Program}
	expected, actual := &s.Expected, &s.Actual
	if err := c.ActualIn.Conn().QueryRow(ctx, c.sql, args...).Scan(&expected.Count, &expected.UnmatchedCount, &expected.Unmatched,
		&actual.Count, &actual.UnmatchedCount, &actual.Unmatched, &s.Digest); err != nil {
		return nil, stateError("state.expected and state.actual cannot be compared: "+err.Error(),
			"run both queries by hand, and give their columns the same types, with casts such as ::text or ::jsonb")
	}
	s.IsInitial = s.Digest == c.initialDigest
	return &s, nil
}

// prepare runs each query alone, so that an error can name the one that is wrong, and writes the comparison.
func (c *stateComparison) prepare(ctx context.Context) error {
	expected, err := stateColumns(ctx, c.ExpectedIn.Conn(), "state.expected", c.Expected)
	if err != nil {
		return err
	}
	actual, err := stateColumns(ctx, c.ActualIn.Conn(), "state.actual", c.Actual)
	if err != nil {
		return err
	}
	if len(actual) != len(expected) {
		return stateError(fmt.Sprintf("state.expected returns %d columns, and state.actual returns %d", len(expected), len(actual)), "select the same columns, in the same order")
	}
	expectedSQL := asSubquery(c.Expected)
	// PostgreSQL compares the rows of two databases too, so that 1 equals 1.0 there as well.
	if c.ExpectedIn != c.ActualIn {
		if expectedSQL, err = c.ExpectedIn.Conn().QueryForColumns(ctx, expected); err != nil {
			return stateQueryError("state.expected", err)
		}
	}
	summary := func(own, other string) string {
		return fmt.Sprintf(`(SELECT count(*) FROM outboxtest_%[1]s), (SELECT count(*) FROM (TABLE outboxtest_%[1]s EXCEPT ALL TABLE outboxtest_%[2]s) outboxtest_row),
			ARRAY(SELECT left(outboxtest_row::text, %[3]d) FROM (TABLE outboxtest_%[1]s EXCEPT ALL TABLE outboxtest_%[2]s) outboxtest_row ORDER BY 1 LIMIT %[4]d)`,
			own, other, maxStateRowLength, history.MaxStateRows)
	}
	c.sql = fmt.Sprintf(`WITH outboxtest_expected AS (%s), outboxtest_actual AS (%s)
		SELECT %s, %s, (SELECT coalesce(sum(hashtextextended(outboxtest_actual::text, 0)), 0)::text FROM outboxtest_actual)`,
		expectedSQL, asSubquery(c.Actual), summary("expected", "actual"), summary("actual", "expected"))
	return nil
}

// asSubquery returns a query that another one can contain. The line break ends a comment, and PostgreSQL allows no
// statement that writes in this place.
func asSubquery(sql string) string {
	return "SELECT * FROM (" + strings.TrimRight(sql, "; \t\r\n") + "\n) outboxtest_query"
}

func stateColumns(ctx context.Context, conn *postgres.Conn, key, sql string) ([]pgconn.FieldDescription, error) {
	rows, err := conn.Query(ctx, asSubquery(sql)+" LIMIT 0")
	if err != nil {
		return nil, stateQueryError(key, err)
	}
	defer rows.Close()
	columns := slices.Clone(rows.FieldDescriptions())
	for _, c := range columns {
		if c.DataTypeOID == pgtype.TimestampOID || c.DataTypeOID == pgtype.TimestamptzOID {
			return nil, stateError(fmt.Sprintf("the column %s of %s is a time", c.Name, key),
				"leave it out of both queries: the harness moves the times in rows, so they would differ although the consumer is correct")
		}
	}
	if rows.Close(); rows.Err() != nil {
		return nil, stateQueryError(key, rows.Err())
	}
	return columns, nil
}

func stateQueryError(key string, err error) error {
	return stateError("the query "+key+" fails: "+err.Error(), "run it by hand: it must be one SELECT that returns the rows of the state")
}

func stateError(what, fix string) error {
	return &target.TargetError{Stage: target.StageApplied, What: what, Mend: fix}
}
