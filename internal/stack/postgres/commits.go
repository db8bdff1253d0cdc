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
)

// watcherSlot begins the names of the slots by which we learn what committed. They are in no
// list of [Database.Slots].
const watcherSlot = "outboxtest_commits_"

// Commit is a transaction as the server's own log has it.
type Commit struct {
	// Position is where its commit stands in the log: transactions become visible in that order.
	Position int64
	// At is when the server committed it, by the clock of this machine.
	At time.Time
	// Changes are the rows that it changed, in the order of the log; those of the catalog are left out.
	Changes []Change
}

// Change is one row that a transaction changed.
type Change struct {
	// Table is its name without the schema, Kind is INSERT, UPDATE, DELETE or TRUNCATE; or
	// MESSAGE, without a table, for pg_logical_emit_message.
	Table, Kind string
	// Row has the columns and their values, as the server prints them, and a bytea as the text that it holds.
	Row string
}

// WatchCommits has the server keep every transaction that commits from now on, for
// [Database.Commits]. It waits for the transactions that are open on the whole server. An error
// says that this server cannot tell: it has another wal_level, no slot to spare, or no test_decoding.
func (d *Database) WatchCommits(ctx context.Context) error {
	var made bool
	if err := d.Conn().QueryRow(ctx, "SELECT pg_create_logical_replication_slot($1, 'test_decoding') IS NOT NULL", watcherSlot+d.Name).Scan(&made); err != nil {
		return fmt.Errorf("watch the commits of the database %s: %w", d.Name, err)
	}
	return nil
}

// Commits returns the transactions since [Database.WatchCommits], in the order of their commits.
// It may be asked again, and then tells them all again.
func (d *Database) Commits(ctx context.Context) (list []Commit, err error) {
	ahead, err := d.clockAhead(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := d.Conn().Query(ctx, `SELECT (lsn - '0/0')::bigint, data
		FROM pg_logical_slot_peek_binary_changes($1, NULL, NULL, 'include-timestamp', 'on', 'include-xids', 'off', 'skip-empty-xacts', 'on')`, watcherSlot+d.Name)
	if err != nil {
		return nil, fmt.Errorf("read the commits of the database %s: %w", d.Name, err)
	}
	defer rows.Close()
	var open Commit
	for rows.Next() {
		var data []byte
		if err := rows.Scan(&open.Position, &data); err != nil {
			return nil, fmt.Errorf("read the commits of the database %s: %w", d.Name, err)
		}
		if change, ok := readChange(string(data)); ok {
			open.Changes = append(open.Changes, change)
			continue
		}
		if at, ok := strings.CutPrefix(string(data), "COMMIT (at "); ok && len(open.Changes) > 0 {
			if open.At, err = readTime(strings.TrimSuffix(at, ")")); err != nil {
				return nil, fmt.Errorf("read the time of a commit of the database %s: %w", d.Name, err)
			}
			open.At = open.At.Add(-ahead)
			list = append(list, open)
		}
		open = Commit{}
	}
	return list, rows.Err()
}

// FlushCommits has the server write its log out: [Database.Commits] sees only that much, and with
// synchronous_commit off a commit is written later. Other slots of the database see a message of ours.
func (d *Database) FlushCommits(ctx context.Context) error {
	var flushed bool
	if err := d.Conn().QueryRow(ctx, `SELECT set_config('synchronous_commit', 'local', true) || pg_logical_emit_message(true, $1, ''::text) IS NOT NULL`,
		watcherSlot).Scan(&flushed); err != nil {
		return fmt.Errorf("have the log of the database %s written: %w", d.Name, err)
	}
	return nil
}

// clockAhead is how far the server's clock is ahead of ours: one on another host, or in the virtual
// machine of a container engine, has its own. Each round trip bounds that from both sides.
func (d *Database) clockAhead(ctx context.Context) (ahead time.Duration, err error) {
	const trips = 8
	if d.p.Own() && d.p.Image() == "" {
		return 0, nil
	}
	var least, most []time.Duration
	if err := d.p.watch.do(ctx, func(conn *pgx.Conn) error {
		for range trips {
			var there time.Time
			asked := time.Now()
			if err := conn.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&there); err != nil {
				return err
			}
			least, most = append(least, time.Until(there)), append(most, there.Sub(asked))
		}
		return nil
	}); err != nil {
		return 0, fmt.Errorf("ask Postgres for its time: %w", err)
	}
	return between(slices.Max(least), slices.Min(most)), nil
}

// between is the middle of two bounds, and 0 where they allow that the clocks are one.
func between(least, most time.Duration) time.Duration {
	if least <= 0 && most >= 0 {
		return 0
	}
	return (least + most) / 2
}

// readTime reads a time as the server prints it: its zone has minutes only where it needs them.
func readTime(text string) (time.Time, error) {
	const layout = "2006-01-02 15:04:05.999999-07"
	if at, err := time.Parse(layout+":00", text); err == nil {
		return at, nil
	}
	return time.Parse(layout, text)
}

// family names, in SQL, the tables called $1 and those that keep rows for them: partitions and heirs.
const family = `WITH RECURSIVE family (oid) AS (
		SELECT oid FROM pg_class WHERE $1::text IN (relname::text, lower(relname))
		UNION SELECT inhrelid FROM pg_inherits JOIN family ON inhparent = oid
	) `

// Family are the names under which the log has the rows of a table.
func (d *Database) Family(ctx context.Context, table string) (names []string, err error) {
	if err := d.Conn().QueryRow(ctx, family+"SELECT array_agg(relname::text) FROM family JOIN pg_class USING (oid)", table).Scan(&names); err != nil {
		return nil, fmt.Errorf("list the partitions of %s: %w", table, err)
	}
	return names, nil
}

var (
	// decoded is a row as test_decoding prints it; a value may hold lines of its own.
	decoded = regexp.MustCompile(`(?s)^table (.+?): (INSERT|UPDATE|DELETE|TRUNCATE): (.*)$`)
	bytea   = regexp.MustCompile(`\\x(?:[0-9a-f]{2})+`)
)

func readChange(text string) (c Change, ok bool) {
	if message, is := strings.CutPrefix(text, "message: transactional: 1 prefix: "); is {
		return Change{Kind: "MESSAGE", Row: message}, !strings.HasPrefix(message, watcherSlot)
	}
	parts := decoded.FindStringSubmatch(text)
	if parts == nil {
		return c, false
	}
	row := bytea.ReplaceAllStringFunc(parts[3], func(digits string) string {
		// A hash or a cipher may spell an order's short token by chance.
		if plain, err := hex.DecodeString(digits[2:]); err == nil && utf8.Valid(plain) {
			return string(plain)
		}
		return digits
	})
	return Change{Table: withoutSchema(parts[1]), Kind: parts[2], Row: row}, true
}

// withoutSchema is the name of a table that is printed with its schema, either of them quoted
// where it needs it.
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
