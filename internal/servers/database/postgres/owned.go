package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// This file lets a program of the target have a database of its own. It lies on the same server as the trial's main
// database, so the two restart and fail over together, and their commits have one order.

// AddTemplate creates the template of a database that belongs to the owner alone. From now on [Server.NewDatabase] also
// copies that template, until the next call of [Server.SetTemplate].
func (p *Server) AddTemplate(ctx context.Context, owner string, apply func(ctx context.Context, conn *pgx.Conn) error) error {
	t, err := p.newTemplate(ctx, apply)
	if err == nil {
		p.template.Load().setOwned(owner, t)
	}
	return err
}

// KeepAsTemplate turns an owned database into the template for its owner. Nobody may use the database afterwards, and
// [Database.Drop] leaves it alone.
func (d *Database) KeepAsTemplate(ctx context.Context) error {
	conn, err := d.Connect(ctx)
	if err != nil {
		return err
	}
	t := &template{Database: d}
	t.sequences, err = listSequences(ctx, conn)
	closeConn(conn)
	if err == nil {
		err = t.seal(ctx)
	}
	if err != nil {
		return fmt.Errorf("make the database %s a template: %w", d.Name, err)
	}
	d.isDropped.Store(true)
	d.conn.close()
	t.startCopying()
	d.server.template.Load().setOwned(d.Owner, t)
	return nil
}

func (t *template) setOwned(owner string, owned *template) {
	if old := t.ownedByOwner[owner]; old != nil {
		old.close(true)
	}
	if t.ownedByOwner == nil {
		t.ownedByOwner = map[string]*template{}
	}
	t.ownedByOwner[owner] = owned
}

// All returns the database and then the owned ones.
func (d *Database) All() []*Database { return append([]*Database{d}, d.owned...) }

// Of returns the database that a program uses: its own if it has one, and otherwise d.
func (d *Database) Of(program string) *Database {
	if i := slices.IndexFunc(d.owned, func(o *Database) bool { return o.Owner == program }); i >= 0 {
		return d.owned[i]
	}
	return d
}

func (d *Database) allNames() (names []string) {
	for _, db := range d.All() {
		names = append(names, db.Name)
	}
	return names
}

// WatchAllCommits is [Database.WatchCommits] for the owned databases too.
func (d *Database) WatchAllCommits(ctx context.Context) error {
	for _, db := range d.All() {
		if err := db.WatchCommits(ctx); err != nil {
			return err
		}
	}
	return nil
}

// AllCommits is [Database.Commits] for the owned databases too.
func (d *Database) AllCommits(ctx context.Context) (all []Commit, err error) {
	// A consumer's commit follows from one of the app, so it must not be in the result without that one.
	for _, db := range slices.Backward(d.All()) {
		list, err := db.Commits(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortStableFunc(all, func(a, b Commit) int { return cmp.Compare(a.WALPosition, b.WALPosition) })
	return all, nil
}
