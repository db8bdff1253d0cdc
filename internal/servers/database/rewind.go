package database

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// ErrOtherSchema means that a content does not fit the tables that a database has now.
var ErrOtherSchema = errors.New("the schema has changed")

// rewindStepTimeout ends a wait for a lock. The program that holds it is suspended, and would never release it.
const rewindStepTimeout = 10 * time.Second

// Untouched returns a copy of the template to which nothing has been written.
type Untouched func(context.Context) (Database, error)

// Rewind gives the content to a database whose programs are running, and begins its commit log anew. They must not write meanwhile.
// No id comes again, because a program may remember it. Only the old rows of a large table are read from the untouched copy.
func (s *Saver) Rewind(ctx context.Context, wanted *Content, untouched Untouched) error {
	limited, cancel := context.WithTimeout(ctx, rewindStepTimeout)
	defer cancel()
	present, err := s.Save(limited)
	if err != nil {
		return err
	}
	if present.signature != wanted.signature {
		return ErrOtherSchema
	}
	var deleted, inserted, lost []*TableRows
	for name, t := range s.catalog.Tables {
		now, then := present.rowsByTable[name], wanted.rowsByTable[name]
		if now.equals(then) || t.IsView && then == nil {
			continue
		}
		deleted = append(deleted, &TableRows{Table: t, Condition: fmt.Sprintf("(%s) OR (%s)", now.condition(), then.condition())})
		if then != nil {
			inserted = append(inserted, then)
		}
		if now != nil && then.condition() != allRows {
			lost = append(lost, &TableRows{Table: t, Condition: fmt.Sprintf("(%s) AND NOT (%s)", now.condition(), then.condition())})
		}
	}
	if len(lost) > 0 && wanted.dump != nil { // the template's rows may no longer fit
		return ErrOtherSchema
	}
	if err := readRows(ctx, untouched, lost); err != nil {
		return err
	}
	if err := s.rewrite(ctx, deleted, append(inserted, lost...), wanted); err != nil {
		return fmt.Errorf("put the rows of the database %s back: %w", s.db.Name(), err)
	}
	return nil
}

func (s *Saver) rewrite(ctx context.Context, deleted, inserted []*TableRows, wanted *Content) error {
	ctx, cancel := context.WithTimeout(ctx, rewindStepTimeout)
	defer cancel()
	if err := s.copier.ForgetCommits(ctx); err != nil {
		return err
	}
	if err := s.copier.Rewrite(ctx, deleted, inserted, wanted.counters); err != nil {
		return err
	}
	s.last, s.settledCount, s.seenCount = wanted, 0, 0
	clear(s.isCurrent)
	for name, rows := range wanted.rowsByTable {
		s.isCurrent[name] = rows != nil
	}
	s.beginChanges()
	return nil
}

func readRows(ctx context.Context, untouched Untouched, list []*TableRows) error {
	if len(list) == 0 {
		return nil
	}
	db, err := untouched(ctx)
	if err != nil {
		return err
	}
	return db.NewCopier().View(ctx, func(v View) (err error) {
		for _, rows := range list {
			if rows.Chunks, err = v.Rows(ctx, rows.Table, rows.Condition); err != nil {
				return err
			}
		}
		return nil
	})
}

// condition selects no row of a table that has no copy.
func (r *TableRows) condition() string {
	if r == nil {
		return "false"
	}
	return r.Condition
}

func (r *TableRows) equals(other *TableRows) bool {
	if r == nil || other == nil {
		return r == other
	}
	return r.Condition == other.Condition && slices.Equal(r.Chunks, other.Chunks)
}

// WithTablesOf returns a later content of the same database, in which only the named tables and the views have changed.
func (c *Content) WithTablesOf(later *Content, sqlNames []string) *Content {
	if c.signature != later.signature {
		return later
	}
	result := *later
	result.rowsByTable = maps.Clone(c.rowsByTable)
	for name, rows := range later.rowsByTable {
		if slices.Contains(sqlNames, name) || rows.Table.IsView {
			result.rowsByTable[name] = rows
		}
	}
	return &result
}
