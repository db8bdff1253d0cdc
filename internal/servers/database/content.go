package database

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Content is what one database held at one moment. It never changes, and fits each copy of the same template on any server.
//
// It has all small tables, even the untouched ones, because a migration may give each job's template other random ids.
// Of a table that is large in the template it has only the changed rows.
//
// No statement writes the rows of a materialized view, so the content has only their checksum. A view with another checksum is
// refreshed. If it was stale when the content was saved, it is then up to date with the restored tables.
type Content struct {
	// signature is the [Catalog.Signature]. If that is not the template's, the rows are written on top of the dump.
	signature   string
	dump        *memoryDump
	rowsByTable map[string]*TableRows
	counters    Counters
}

// TableRows is a copy of a table, or of some of its rows.
type TableRows struct {
	Table *CopiedTable
	// Condition selects the rows that the copy replaces.
	Condition string
	// Chunks has the rows in the engine's own text form, and splits none. It is empty if there are none.
	// A materialized view has its checksum as the only chunk, and none if it is not populated.
	Chunks []string
}

// Counters holds the sequences of a database, and whatever else its engine counts up, in that engine's own form.
type Counters any

// Catalog lists the tables that hold rows.
type Catalog struct {
	// Signature is the same for two databases with the same schema.
	Signature string
	// Tables is indexed by the SQLName of a change in the commit log.
	Tables map[string]*CopiedTable
}

// CopiedTable is what a [Saver] has to know of a table.
type CopiedTable struct {
	// SQLName, SQLColumns and SQLKey are parts of statements. The columns are those that can be written.
	SQLName, SQLColumns, SQLKey string
	// Key lists the columns of the primary key, if the commit log shows their exact values.
	Key []string
	// Storage changes when a statement replaces all rows without logging them.
	Storage             string
	IsLarge, IsUnlogged bool
	// IsView is true for a materialized view, which never counts as large.
	IsView bool
	// The commit log does not show what foreign keys do to these tables when a row loses its key, and when it is updated.
	FollowKey, FollowUpdate []string
}

// Copier reads and writes the content of one database. It is not safe for concurrent use.
type Copier interface {
	// View calls use with a consistent view. The commit log has all commits that the view shows.
	View(ctx context.Context, use func(View) error) error
	// Write deletes some rows, inserts others and sets the counters. It fires no trigger, and checks no foreign key.
	// It then refreshes the views among the inserted.
	Write(ctx context.Context, deleted, inserted []*TableRows, counters Counters) error
	// Rewrite is Write for a database that is in use. It sets no counter back, and fails if it has to wait for a lock.
	Rewrite(ctx context.Context, deleted, inserted []*TableRows, counters Counters) error
	// Load replaces all tables by those of the dump.
	Load(ctx context.Context, d *Dump) error
	// ForgetCommits lets [CommitLog.WatchCommits] begin anew.
	ForgetCommits(ctx context.Context) error
	// Literal spells a value of a key as SQL.
	Literal(typeName, value string) string
}

// View is a database at one moment.
type View interface {
	Catalog() *Catalog
	// Rows returns the [TableRows.Chunks] of the rows that meet the condition.
	Rows(ctx context.Context, t *CopiedTable, condition string) ([]string, error)
	Counters(ctx context.Context) (Counters, error)
}

// WithReplaced returns the content with other texts in its rows. The texts must need no escaping.
func (c *Content) WithReplaced(texts *strings.Replacer) *Content {
	result := *c
	result.rowsByTable = make(map[string]*TableRows, len(c.rowsByTable))
	for name, rows := range c.rowsByTable {
		replaced := &TableRows{Table: rows.Table, Condition: rows.Condition}
		for _, chunk := range rows.Chunks {
			replaced.Chunks = append(replaced.Chunks, texts.Replace(chunk))
		}
		result.rowsByTable[name] = replaced
	}
	return &result
}

// Restore gives the content to an untouched copy of the template. No program may use that database yet.
func (c *Content) Restore(ctx context.Context, db Database) (err error) {
	copier := db.NewCopier()
	if c.dump != nil {
		err = c.dump.load(ctx, copier)
	}
	var deleted, inserted []*TableRows
	if err == nil {
		err = copier.View(ctx, func(v View) (err error) {
			deleted, inserted, err = c.differenceTo(ctx, v)
			return err
		})
	}
	if err == nil {
		err = copier.Write(ctx, deleted, inserted, c.counters)
	}
	if err != nil {
		return fmt.Errorf("restore the database %s: %w", db.Name(), err)
	}
	return nil
}

func (c *Content) differenceTo(ctx context.Context, v View) (deleted, inserted []*TableRows, _ error) {
	for name, rows := range c.rowsByTable {
		if rows.Table.IsView && v.Catalog().Tables[name] == nil { // the program that has created it does so again
			continue
		}
		present, err := v.Rows(ctx, rows.Table, rows.Condition)
		if err != nil {
			return nil, nil, err
		}
		if slices.Equal(present, rows.Chunks) {
			continue
		}
		if len(present) > 0 {
			deleted = append(deleted, rows)
		}
		inserted = append(inserted, rows)
	}
	return deleted, inserted, nil
}

// memoryDump is a [Dump] that outlasts the folder of its job.
type memoryDump struct {
	text   []byte
	source any
}

func dumpToMemory(ctx context.Context, s Server, db Database) (*memoryDump, error) {
	m := &memoryDump{}
	return m, withDumpPath(func(path string) error {
		d, err := s.Dump(ctx, db.Name(), path)
		if err != nil {
			return fmt.Errorf("the target has changed its schema, which takes a dump: %w", err)
		}
		m.source = d.Source
		m.text, err = os.ReadFile(path)
		return err
	})
}

func (m *memoryDump) load(ctx context.Context, into Copier) error {
	return withDumpPath(func(path string) error {
		if err := os.WriteFile(path, m.text, 0o600); err != nil {
			return err
		}
		return into.Load(ctx, &Dump{Path: path, Source: m.source})
	})
}

func withDumpPath(use func(path string) error) error {
	dir, err := os.MkdirTemp("", "outboxtest-dump-")
	if err != nil {
		return err
	}
	return errors.Join(use(filepath.Join(dir, "dump.sql")), os.RemoveAll(dir))
}
