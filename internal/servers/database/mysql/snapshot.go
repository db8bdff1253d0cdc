package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// snapshot is the content of a database, as the statements that create it. The zero value is an empty database.
type snapshot struct {
	// source is the name of the database, which a view or a default may contain.
	source string
	// options is the end of its CREATE DATABASE.
	options string
	// The statements of one view may need another view, so their order is found by trying.
	beforeViews, views, afterViews []string
	counters                       []counter
}

// maxInsertBytes keeps a statement far below the server's max_allowed_packet.
const maxInsertBytes = 256 << 10

func (s *Server) takeSnapshot(ctx context.Context, name string) (_ *snapshot, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("copy the database %s: %w", name, err)
		}
	}()
	conn, err := s.admin.Conn(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // it goes back to the pool
	if _, err := conn.ExecContext(ctx, "USE "+quoteName(name)); err != nil {
		return nil, err
	}
	c := &snapshot{source: name}
	if err := conn.QueryRowContext(ctx, "SELECT CONCAT('CHARACTER SET ', @@character_set_database, ' COLLATE ', @@collation_database)").Scan(&c.options); err != nil {
		return nil, err
	}
	if c.counters, err = listCounters(ctx, conn, name); err != nil {
		return nil, err
	}
	return c, cmp.Or(c.addSequences(ctx, conn), c.addTables(ctx, conn), c.addViews(ctx, conn), c.addPrograms(ctx, conn))
}

// showCreate returns the statement that creates an object. A stored program keeps the mode in which it was created.
func showCreate(ctx context.Context, q querier, kind, name string) (statements []string, err error) {
	err = forEachRow(ctx, q, "SHOW CREATE "+kind+" "+quoteName(name), func(r *rows) {
		for i, c := range r.columns {
			switch label := c.Name(); {
			case label == "sql_mode":
				statements = append(statements, "SET sql_mode = "+r.literal(i))
			case strings.HasPrefix(label, "Create "), label == "SQL Original Statement":
				statements = append(statements, string(r.raw[i]))
			}
		}
	})
	if len(statements) > 1 {
		statements = append(statements, resetAdminSQL)
	}
	return statements, err
}

func (c *snapshot) addSequences(ctx context.Context, q querier) error {
	for _, n := range c.counters {
		if !n.isSequence {
			continue
		}
		statements, err := showCreate(ctx, q, "SEQUENCE", n.table)
		if c.beforeViews = append(append(c.beforeViews, statements...), n.continueAtSQL(c.source, n.last+1)); err != nil {
			return err
		}
	}
	return nil
}

func (c *snapshot) addTables(ctx context.Context, q querier) error {
	tables, err := listTables(ctx, q, c.source)
	if err != nil {
		return err
	}
	for _, t := range tables {
		statements, err := showCreate(ctx, q, "TABLE", t.name)
		if err != nil {
			return err
		}
		inserts, err := insertsFor(ctx, q, quoteName(t.name), t.writableColumns(), "true")
		if err != nil {
			return err
		}
		c.beforeViews = append(append(c.beforeViews, statements...), inserts...)
	}
	return nil
}

func (t table) writableColumns() string {
	return joinNames(t.namesOf(func(c column) bool { return !c.isGenerated }))
}

// insertsFor returns the statements that insert the rows which meet the condition.
func insertsFor(ctx context.Context, q querier, sqlName, columns, condition string) (inserts []string, err error) {
	var tuples []string
	size := 0
	flush := func() {
		if len(tuples) > 0 {
			inserts = append(inserts, fmt.Sprintf("INSERT INTO %s (%s) VALUES %s", sqlName, columns, strings.Join(tuples, ", ")))
		}
		tuples, size = nil, 0
	}
	err = forEachRow(ctx, q, "SELECT "+columns+" FROM "+sqlName+" WHERE "+condition, func(r *rows) {
		values := make([]string, len(r.raw))
		for i := range values {
			values[i] = r.literal(i)
		}
		tuples = append(tuples, "("+strings.Join(values, ", ")+")")
		if size += len(tuples[len(tuples)-1]); size > maxInsertBytes {
			flush()
		}
	})
	flush()
	return inserts, err
}

func (c *snapshot) addViews(ctx context.Context, q querier) error {
	names, err := listObjects(ctx, q, c.source, "VIEW")
	for _, name := range names {
		statements, showErr := showCreate(ctx, q, "VIEW", name)
		c.views, err = append(c.views, statements...), cmp.Or(err, showErr)
	}
	return err
}

// addPrograms puts the routines before the views, which may call them. The triggers come after the rows, so that none fires.
func (c *snapshot) addPrograms(ctx context.Context, q querier) error {
	for into, query := range map[*[]string]string{
		&c.beforeViews: "SELECT routine_type, routine_name FROM information_schema.routines WHERE routine_schema = DATABASE()",
		&c.afterViews: `SELECT kind, name FROM (SELECT 'TRIGGER' AS kind, trigger_name AS name, action_order FROM information_schema.triggers WHERE trigger_schema = DATABASE()
			UNION ALL SELECT 'EVENT', event_name, 0 FROM information_schema.events WHERE event_schema = DATABASE()) AS programs ORDER BY action_order`,
	} {
		programs, err := queryTexts(ctx, q, query)
		for _, program := range programs {
			statements, showErr := showCreate(ctx, q, program[0], program[1])
			*into, err = append(*into, statements...), cmp.Or(err, showErr)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// createAs creates a database with the snapshot's content.
func (c *snapshot) createAs(ctx context.Context, pool *sql.DB, name string) error {
	conn, err := pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // it goes back to the pool
	run := func(statement string) error {
		if c.source != "" {
			statement = strings.ReplaceAll(statement, quoteName(c.source), quoteName(name))
		}
		_, err := conn.ExecContext(ctx, statement)
		return err
	}
	runAll := func(statements ...string) error {
		for _, statement := range statements {
			if err := run(statement); err != nil {
				return errors.Join(err, run(resetAdminSQL))
			}
		}
		return nil
	}
	if err := runAll(append([]string{"CREATE DATABASE " + quoteName(name) + " " + c.options, "USE " + quoteName(name)}, c.beforeViews...)...); err != nil {
		return err
	}
	for left := slices.Clone(c.views); len(left) > 0; {
		before := len(left)
		left = slices.DeleteFunc(left, func(view string) bool {
			err = run(view)
			return err == nil
		})
		if len(left) == before {
			return err
		}
	}
	return runAll(c.afterViews...)
}

// Dump also writes the statements to the file, in which the caller may look for values.
func (s *Server) Dump(ctx context.Context, name, path string) (*database.Dump, error) {
	if !s.IsManaged() {
		return nil, errors.New("a dump is made only of a server that outboxtest has started")
	}
	c, err := s.takeSnapshot(ctx, name)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err != nil {
		return nil, err
	}
	text := strings.Join(slices.Concat(c.beforeViews, c.views, c.afterViews), ";\n")
	return &database.Dump{Path: path, Source: c}, os.WriteFile(path, []byte(strings.ReplaceAll(text, quoteName(name)+".", "")), 0o600)
}

// Restore replaces the whole content of a database.
func (s *Server) Restore(ctx context.Context, name string, d *database.Dump) error {
	if err := s.dropDatabase(ctx, name); err != nil {
		return err
	}
	return d.Source.(*snapshot).createAs(ctx, s.admin, name)
}
