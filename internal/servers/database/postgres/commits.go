package postgres

import (
	"context"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// commitSlotPrefix is the name prefix of the replication slots that the harness uses to read commits.
// [Database.Slots] does not list these slots.
const commitSlotPrefix = "outboxtest_commits_"

// Commits returns the transactions that committed after the call of [Database.WatchCommits], in commit order. Each
// call returns the whole list again. The transactions of [Database.MoveTimeBack] are left out.
func (d *Database) Commits(ctx context.Context) (list []database.Commit, err error) {
	offset, err := d.clockOffset(ctx)
	if err != nil {
		return nil, err
	}
	known, err := d.commits.read(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("read the commits of the database %s: %w", d.name, err)
	}
	list = slices.Clone(known)
	for i, c := range known {
		list[i].CommittedAt, list[i].Owner, list[i].Changes = c.CommittedAt.Add(-offset), d.owner, slices.Clone(c.Changes)
	}
	return list, nil
}

// FlushCommits makes the server flush its write-ahead log, because [Database.Commits] sees only flushed records.
// With synchronous_commit off, the server would flush a commit only after a delay. As a side effect, the other
// replication slots of the database receive one logical message from the harness.
func (d *Database) FlushCommits(ctx context.Context) error {
	var flushed bool
	if err := d.Conn().QueryRow(ctx, `SELECT set_config('synchronous_commit', 'local', true) || pg_logical_emit_message(true, $1, ''::text) IS NOT NULL`,
		commitSlotPrefix).Scan(&flushed); err != nil {
		return fmt.Errorf("flush the log of the database %s: %w", d.name, err)
	}
	return nil
}

// clockOffset returns how far the server's clock is ahead of this machine's.
func (d *Database) clockOffset(ctx context.Context) (offset time.Duration, err error) {
	if d.server.IsManaged() && d.server.Image() == "" {
		return 0, nil
	}
	if err := d.server.monitorConn.withConn(ctx, func(conn *pgx.Conn) (err error) {
		offset, err = database.MeasureClockOffset(func() (now time.Time, err error) {
			err = conn.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&now)
			return now, err
		})
		return err
	}); err != nil {
		return 0, fmt.Errorf("ask Postgres for its time: %w", err)
	}
	return offset, nil
}

// parseTimestamp parses a timestamp as PostgreSQL prints it. PostgreSQL leaves out the minutes of the time zone
// offset if they are zero, as in +02.
func parseTimestamp(text string) (time.Time, error) {
	const layout = "2006-01-02 15:04:05.999999-07"
	if at, err := time.Parse(layout+":00", text); err == nil {
		return at, nil
	}
	return time.Parse(layout, text)
}

// tableAndChildTablesSQL selects the tables named $1, with their partitions and inheriting tables.
const tableAndChildTablesSQL = `WITH RECURSIVE family (oid) AS (
		SELECT oid FROM pg_class WHERE $1::text IN (relname::text, lower(relname))
		UNION SELECT inhrelid FROM pg_inherits JOIN family ON inhparent = oid
	) `

var (
	// decodedRowPattern matches a row as test_decoding prints it. A value may contain line breaks.
	decodedRowPattern = regexp.MustCompile(`(?s)^table (.+?): (INSERT|UPDATE|DELETE|TRUNCATE): (.*)$`)
	byteaPattern      = regexp.MustCompile(`\\x(?:[0-9a-f]{2})+`)
)

func parseChange(text string) (c outboxrow.Change, ok bool) {
	if message, is := strings.CutPrefix(text, "message: transactional: 1 prefix: "); is {
		return outboxrow.NewChange(outboxrow.Message, "", "", message), !strings.HasPrefix(message, commitSlotPrefix)
	}
	parts := decodedRowPattern.FindStringSubmatch(text)
	if parts == nil {
		return c, false
	}
	row := byteaPattern.ReplaceAllStringFunc(parts[3], func(digits string) string {
		// Decode the bytea value only if it is valid UTF-8. Otherwise the random bytes of a hash or a ciphertext
		// could, by chance, contain the short token that identifies a test order.
		if plain, err := hex.DecodeString(digits[2:]); err == nil && utf8.Valid(plain) {
			return strings.ReplaceAll(string(plain), "'", "''") // the value stands between quotes
		}
		return digits
	})
	return outboxrow.NewChange(strings.ToLower(parts[2]), withoutSchema(parts[1]), parts[1], row), true
}

// withoutSchema returns the table part of schema.table. Either part may be quoted.
func withoutSchema(name string) string {
	quoted := false
	for i, r := range name {
		if r == '"' {
			quoted = !quoted
		}
		if r == '.' && !quoted {
			name = name[i+1:]
			break
		}
	}
	if plain, ok := strings.CutPrefix(name, `"`); ok {
		name = strings.ReplaceAll(strings.TrimSuffix(plain, `"`), `""`, `"`)
	}
	return name
}
