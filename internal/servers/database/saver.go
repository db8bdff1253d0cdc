package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// allRows is the condition for a whole table.
const allRows = "true"

// Saver copies the content of one database again and again. The commit log tells it which parts of its last copy still hold.
// It is not safe for concurrent use.
type Saver struct {
	server  Server
	db      Database
	copier  Copier
	catalog *Catalog
	last    *Content
	// changesByTable has an entry for each large table whose changed rows are all known.
	changesByTable map[string]*changedRows
	// isCurrent is true for the tables of the last copy that have not changed since.
	isCurrent map[string]bool
	// The last copy shows the first settledCount commits. The others up to seenCount may have come just after its view.
	settledCount, seenCount int
}

// changedRows names the rows in which a table differs from the template.
type changedRows struct {
	restoredCondition string
	keys              map[string]bool
}

// condition returns "" if no row has changed.
func (c *changedRows) condition(t *CopiedTable) string {
	var parts []string
	if c.restoredCondition != "" {
		parts = append(parts, c.restoredCondition)
	}
	if len(c.keys) > 0 {
		parts = append(parts, fmt.Sprintf("(%s) IN (%s)", t.SQLKey, strings.Join(slices.Sorted(maps.Keys(c.keys)), ", ")))
	}
	return strings.Join(parts, " OR ")
}

// NewSaver needs a database to which nothing has been written, except the restored content, which may be nil.
func NewSaver(ctx context.Context, server Server, db Database, restored *Content) (*Saver, error) {
	s := &Saver{server: server, db: db, copier: db.NewCopier(), last: &Content{}, changesByTable: map[string]*changedRows{}, isCurrent: map[string]bool{}}
	if err := s.copier.View(ctx, func(v View) error {
		s.catalog = v.Catalog()
		return nil
	}); err != nil {
		return nil, fmt.Errorf("list the tables of the database %s: %w", db.Name(), err)
	}
	if restored != nil {
		*s.last = *restored
	}
	s.last.signature = s.catalog.Signature
	s.beginChanges()
	return s, nil
}

// beginChanges needs a database that holds the last copy.
func (s *Saver) beginChanges() {
	clear(s.changesByTable)
	for name, t := range s.catalog.Tables {
		switch rows := s.last.rowsByTable[name]; {
		case rows == nil && t.IsLarge:
			s.changesByTable[name] = &changedRows{keys: map[string]bool{}}
		case rows != nil && rows.Condition != allRows:
			s.changesByTable[name] = &changedRows{keys: map[string]bool{}, restoredCondition: rows.Condition}
		}
	}
}

// TakeTablesAsTemplate must come before the first copy. The copies are then for a template that has the present tables, with any rows.
func (s *Saver) TakeTablesAsTemplate(ctx context.Context) error {
	return s.copier.View(ctx, func(v View) error {
		s.last.signature = v.Catalog().Signature
		return nil
	})
}

// Watch calls write, which changes the database before its commit log begins.
func (s *Saver) Watch(ctx context.Context, write func() error) error {
	// The first copy reads the other tables anyway. The trial itself reports a server without a log.
	if len(s.changesByTable) == 0 || s.db.WatchCommits(ctx) != nil {
		clear(s.changesByTable)
		return write()
	}
	if err := write(); err != nil {
		return err
	}
	if err := s.copier.View(ctx, func(v View) error { return s.noteChanges(ctx, v.Catalog()) }); err != nil {
		return err
	}
	s.settledCount, s.seenCount = 0, 0
	return s.copier.ForgetCommits(ctx)
}

// Save returns the present content. The commit log must have begun.
func (s *Saver) Save(ctx context.Context) (*Content, error) {
	if err := s.copier.View(ctx, func(v View) error { return s.copyFrom(ctx, v) }); err != nil {
		clear(s.isCurrent)
		return nil, fmt.Errorf("save the database %s: %w", s.db.Name(), err)
	}
	return s.last, nil
}

func (s *Saver) copyFrom(ctx context.Context, v View) (err error) {
	catalog := v.Catalog()
	next := &Content{signature: catalog.Signature, dump: s.last.dump, rowsByTable: make(map[string]*TableRows, len(catalog.Tables))}
	// The dump is newer than the view. The log is read after it, so the view's rows replace those that have changed in between.
	if next.signature != s.last.signature {
		clear(s.isCurrent)
		if next.dump, err = dumpToMemory(ctx, s.server, s.db); err != nil {
			return err
		}
	}
	if err := s.noteChanges(ctx, catalog); err != nil {
		return err
	}
	for name := range catalog.Tables {
		if err := s.copyTable(ctx, v, name, next); err != nil {
			return fmt.Errorf("copy %s: %w", name, err)
		}
	}
	if next.counters, err = v.Counters(ctx); err == nil {
		s.last = next
	}
	return err
}

func (s *Saver) copyTable(ctx context.Context, v View, name string, into *Content) (err error) {
	last := s.last.rowsByTable[name]
	if s.isCurrent[name] {
		into.rowsByTable[name] = last
		return nil
	}
	rows := &TableRows{Table: s.catalog.Tables[name], Condition: allRows}
	if changes := s.changesByTable[name]; changes != nil {
		if rows.Condition = changes.condition(rows.Table); rows.Condition == "" {
			return nil
		}
	}
	if rows.Chunks, err = v.Rows(ctx, rows.Table, rows.Condition); err != nil {
		return err
	}
	if last != nil {
		shareEqualChunks(rows.Chunks, last.Chunks)
	}
	into.rowsByTable[name], s.isCurrent[name] = rows, true
	return nil
}

// shareEqualChunks keeps the copies of a growing table from each holding its beginning.
func shareEqualChunks(chunks, earlier []string) {
	for i := range min(len(chunks), len(earlier)) {
		if chunks[i] == earlier[i] {
			chunks[i] = earlier[i]
		}
	}
}

func (s *Saver) noteChanges(ctx context.Context, catalog *Catalog) error {
	for name, before := range s.catalog.Tables {
		if t := catalog.Tables[name]; t == nil || t.IsUnlogged || t.Storage != before.Storage {
			s.copyWhole(name)
		} else if t.SQLKey != before.SQLKey {
			s.copyWhole(name)
		}
	}
	s.catalog = catalog
	commits, err := s.db.Commits(ctx)
	if err != nil {
		return err
	}
	for _, commit := range commits[min(s.settledCount, len(commits)):] {
		for _, change := range commit.Changes {
			s.noteChange(change)
		}
	}
	s.settledCount, s.seenCount = s.seenCount, len(commits)
	return nil
}

func (s *Saver) copyWhole(table string) {
	delete(s.isCurrent, table)
	delete(s.changesByTable, table)
}

func (s *Saver) noteChange(c outboxrow.Change) {
	t := s.catalog.Tables[c.SQLName]
	if t == nil {
		return
	}
	delete(s.isCurrent, c.SQLName)
	versions := []string{c.Text}
	if strings.HasPrefix(c.Text, "old-key: ") {
		old, _, _ := strings.Cut(c.Text, " new-tuple: ")
		versions = append(versions, old)
	}
	if c.Kind == outboxrow.Delete || len(versions) > 1 {
		s.noteCascade(t.FollowKey, map[string]bool{})
	} else if c.Kind == outboxrow.Update {
		s.noteCascade(t.FollowUpdate, map[string]bool{})
	}
	for _, text := range versions {
		s.noteKey(c.SQLName, text)
	}
}

func (s *Saver) noteCascade(tables []string, isNoted map[string]bool) {
	for _, name := range tables {
		if t := s.catalog.Tables[name]; t != nil && !isNoted[name] {
			isNoted[name] = true
			s.copyWhole(name)
			s.noteCascade(t.FollowKey, isNoted)
		}
	}
}

func (s *Saver) noteKey(table, rowText string) {
	const maxKeyValues = 10_000 // a server runs out of stack on a longer list of composite keys
	changes, key := s.changesByTable[table], s.catalog.Tables[table].Key
	if changes == nil {
		return
	}
	var values []string
	for _, column := range outboxrow.Parse(rowText) {
		if slices.Contains(key, column.Name) {
			values = append(values, s.copier.Literal(column.Type, column.Value))
		}
	}
	if len(key) == 0 || len(values) < len(key) || len(changes.keys)*len(key) > maxKeyValues {
		s.copyWhole(table)
		return
	}
	changes.keys["("+strings.Join(values, ", ")+")"] = true
}
