package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// copier is a [database.Copier], and during [copier.View] also the view.
type copier struct {
	db *Database
	tx querier
	copyCatalog
}

// NewCopier returns a copier whose chunks are INSERT statements. A managed server does not log what it writes.
func (d *Database) NewCopier() database.Copier { return &copier{db: d} }

// inTransaction calls use in a transaction on the copier's database.
func (c *copier) inTransaction(ctx context.Context, use func() error) error {
	tx, err := c.db.server.admin.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead})
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // the first error says more
	c.tx = tx
	if err := c.run(ctx, "USE "+quoteName(c.db.name)); err != nil {
		return err
	}
	if err := use(); err != nil {
		return err
	}
	return tx.Commit()
}

func (c *copier) run(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := c.tx.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) View(ctx context.Context, use func(database.View) error) error {
	// Otherwise the view would begin only with its first row, and MySQL would show the counters of up to a day ago.
	begin := "COMMIT; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT"
	if c.db.server.kind == databases.MySQL {
		begin = "SET information_schema_stats_expiry = 0; " + begin
	}
	return c.inTransaction(ctx, func() error {
		if err := cmp.Or(c.run(ctx, begin), c.refreshCatalog(ctx)); err != nil {
			return err
		}
		return use(c)
	})
}

func (c *copier) Catalog() *database.Catalog { return c.catalog }

func (*copier) Literal(typeName, value string) string {
	if strings.Contains(typeName, "int") { // a text would be compared as a float
		return value
	}
	return quoteText(value)
}

func (c *copier) Rows(ctx context.Context, t *database.CopiedTable, condition string) ([]string, error) {
	return insertsFor(ctx, c.tx, t.SQLName, t.SQLColumns, condition)
}

// nextValues is this engine's [database.Counters].
type nextValues map[counter]int64

func (c *copier) Counters(ctx context.Context) (database.Counters, error) {
	return c.readNextValues(ctx)
}

// readNextValues passes over the values that a sequence has cached, as a restart of the server does.
func (c *copier) readNextValues(ctx context.Context) (nextValues, error) {
	found, err := queryTexts(ctx, c.tx, "SELECT table_name, auto_increment, false FROM information_schema.tables WHERE table_schema = DATABASE() AND auto_increment > 0")
	for _, name := range c.sequences {
		row, queryErr := queryTexts(ctx, c.tx, "SELECT "+quoteText(name)+", next_not_cached_value, increment < 0 FROM "+quoteName(name))
		found, err = append(found, row...), cmp.Or(err, queryErr)
	}
	values := nextValues{}
	for _, row := range found {
		n := counter{table: row[0], isSequence: slices.Contains(c.sequences, row[0]), isDescending: row[2] == "1"}
		values[n], _ = strconv.ParseInt(row[1], 10, 64) // a larger number gives the largest
	}
	return values, err
}

func (c *copier) Write(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters) error {
	return c.write(ctx, deleted, inserted, saved, func(_ counter, present, wanted int64) bool { return present != wanted })
}

func (c *copier) Rewrite(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters) error {
	isAhead := func(n counter, present, wanted int64) bool {
		return present != wanted && (present > wanted) == n.isDescending
	}
	if err := c.write(ctx, deleted, inserted, saved, isAhead); err != nil {
		return err
	}
	// An external server logs the rewrite, which must have been read before the list of commits is emptied.
	_, err := c.db.Commits(ctx)
	return err
}

func (c *copier) write(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters, shouldSet func(n counter, present, wanted int64) bool) error {
	wanted, ok := saved.(nextValues)
	if !ok {
		return errors.New("the content comes from another engine")
	}
	var statements []string
	isWritten := map[string]bool{}
	for _, rows := range deleted {
		statements, isWritten[rows.Table.SQLName] = append(statements, fmt.Sprintf("DELETE FROM %s WHERE %s", rows.Table.SQLName, rows.Condition)), true
	}
	for _, rows := range inserted {
		statements, isWritten[rows.Table.SQLName] = append(statements, rows.Chunks...), true
	}
	return c.View(ctx, func(database.View) error {
		if err := c.runWithoutTriggers(ctx, isWritten, statements); err != nil {
			return err
		}
		present, err := c.readNextValues(ctx)
		for n, next := range wanted {
			if err == nil && shouldSet(n, present[n], next) {
				err = c.run(ctx, n.continueAtSQL(c.db.name, next))
			}
		}
		return err
	})
}

// runWithoutTriggers drops the triggers of the written tables meanwhile, because no setting turns them off. To drop any other, it would
// have to wait for each open transaction that has read its table.
func (c *copier) runWithoutTriggers(ctx context.Context, isWritten map[string]bool, statements []string) error {
	triggers, err := queryTexts(ctx, c.tx, "SELECT trigger_name, event_object_table FROM information_schema.triggers WHERE trigger_schema = DATABASE() ORDER BY action_order")
	var drops, creations []string
	for _, row := range triggers {
		if isWritten[quoteName(row[1])] {
			creation, showErr := showCreate(ctx, c.tx, "TRIGGER", row[0])
			drops, creations, err = append(drops, "DROP TRIGGER "+quoteName(row[0])), append(creations, creation...), cmp.Or(err, showErr)
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(c.run(ctx, slices.Concat(drops, statements, creations)...), c.run(ctx, resetAdminSQL))
}

func (c *copier) Load(ctx context.Context, d *database.Dump) error {
	return c.db.server.Restore(ctx, c.db.name, d)
}

// ForgetCommits does nothing, because [Database.WatchCommits] empties the list.
func (*copier) ForgetCommits(context.Context) error { return nil }
