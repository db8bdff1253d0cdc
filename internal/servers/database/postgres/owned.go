package postgres

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// This file lets a program of the target have a database of its own. It lies on the same server as the trial's main
// database, so the two restart and fail over together, and their commits have one order.

// AddTemplate creates the template of a database that belongs to the owner alone. From now on [Server.NewDatabase] also
// copies that template, until the next call of [Server.SetTemplate].
func (p *Server) AddTemplate(ctx context.Context, owner string, apply database.CreateSchema) error {
	t, err := p.newTemplate(ctx, nil, apply)
	if err != nil {
		return err
	}
	p.template.Load().setOwned(owner, t)
	return p.openLogins(ctx)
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
		return fmt.Errorf("make the database %s a template: %w", d.name, err)
	}
	d.isDropped.Store(true)
	d.conn.close()
	t.startCopying()
	d.server.template.Load().setOwned(d.owner, t)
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
func (d *Database) All() (list []database.Database) {
	for _, db := range d.withOwned() {
		list = append(list, db)
	}
	return list
}

func (d *Database) withOwned() []*Database { return append([]*Database{d}, d.owned...) }

func (d *Database) allNames() (names []string) {
	for _, db := range d.withOwned() {
		names = append(names, db.name)
	}
	return names
}
