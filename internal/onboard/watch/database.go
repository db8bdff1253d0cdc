package watch

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
)

// tablesSQL describes the target's tables. A partition is described as the table that it belongs to.
const tablesSQL = `SELECT format('%I.%I', n.nspname, c.relname), format('%I.%I', rn.nspname, r.relname), r.relname,
		(SELECT jsonb_object_agg(attname, quote_ident(attname)) FROM pg_attribute WHERE attrelid = r.oid AND attnum > 0),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = r.oid AND indisprimary),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = r.oid AND indisunique)
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		JOIN pg_class r ON r.oid = coalesce(pg_partition_root(c.oid), c.oid) JOIN pg_namespace rn ON rn.oid = r.relnamespace
	WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^(pg_|information_schema$|outboxtest_)'`

// readTables returns the target's tables by the names that the write-ahead log uses.
func (w *watcher) readTables(ctx context.Context) (map[string]*infer.Table, error) {
	rows, err := w.live.DB.Conn().Query(ctx, tablesSQL)
	if err != nil {
		return nil, fmt.Errorf("list the service's tables: %w", err)
	}
	tables := map[string]*infer.Table{}
	var name, rootName, bareName string
	var t infer.Table
	_, err = pgx.ForEachRow(rows, []any{&name, &rootName, &bareName, &t.SQLByColumn, &t.Key, &t.Unique}, func() error {
		if tables[rootName] == nil {
			t.Name, t.IsPolled, t.IsWrittenByConsumer = strings.TrimPrefix(rootName, "public."), w.traffic.hasUse(w.live.Publisher, bareName, true), w.traffic.hasUse(faults.Consumer, bareName, false)
			tables[rootName] = new(t)
		}
		tables[name], t = tables[rootName], infer.Table{}
		return nil
	})
	return tables, err
}

// read returns all that the service has committed and published so far.
func (w *watcher) read(ctx context.Context, orders []infer.Order) (infer.Seen, error) {
	seen := infer.Seen{Orders: orders, OrderRule: w.OrderRule}
	for _, p := range w.traffic.published() {
		seen.Messages = append(seen.Messages, p.Message)
		if p.role == faults.Relay {
			seen.RelayMessages = append(seen.RelayMessages, p.Message)
		}
	}
	commits, err := w.live.DB.Commits(ctx)
	if err != nil {
		return seen, err
	}
	tables, err := w.readTables(ctx)
	for i, commit := range commits {
		for j, c := range commit.Changes {
			change := infer.Change{Table: tables[c.SQLName], Kind: infer.ChangeKind(c.Kind), Row: outboxrow.Parse(c.RowText), Transaction: i}
			if change.Table == nil {
				continue
			}
			// The log shows an update that moves a row to another partition as a deletion and an insertion.
			if before := commit.Changes[max(0, j-1)]; change.Kind == infer.Insert && before.Kind == string(infer.Delete) && before.SQLName != c.SQLName && tables[before.SQLName] == change.Table {
				seen.Changes, change.Kind = seen.Changes[:len(seen.Changes)-1], infer.Update
			}
			seen.Changes = append(seen.Changes, change)
		}
	}
	return seen, err
}

// separateSequences gives each sequence a range of its own. Otherwise the first order, its outbox row and its version
// would all be 1, and nothing would show which of them a message holds.
func (w *watcher) separateSequences(ctx context.Context) error {
	conn, err := w.live.DB.Connect(ctx)
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, `SELECT setval(format('%I.%I', schemaname, sequencename), start) FROM
		(SELECT *, 100000 * row_number() OVER () AS start FROM pg_sequences) s WHERE increment_by > 0 AND coalesce(last_value, start_value) < start AND max_value > 2 * start`)
	return errors.Join(err, conn.Close(ctx))
}

// endLeases lets time pass in the database, so that a claim of the killed publisher does not delay the duplicate.
func (w *watcher) endLeases(ctx context.Context) error {
	_, err := w.live.DB.MoveTimeBack(ctx, postgres.TimeShift{By: 10 * time.Minute, Skip: func(table string) bool { return !w.traffic.hasUse(w.live.Publisher, table, true) }})
	return err
}
