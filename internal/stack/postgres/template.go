package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// makePatience bounds the making of one database in the background.
const makePatience = time.Minute

// template is the database that others are copied from, and the goroutine that
// keeps copies ready.
type template struct {
	*Database
	ready  chan copied
	cancel context.CancelFunc
	maker  sync.WaitGroup
}

type copied struct {
	database *Database
	err      error
}

// Template makes the database that Database copies, by applying a schema to an
// empty one, in place of an earlier template. The connection is for apply alone.
func (p *Server) Template(ctx context.Context, apply func(ctx context.Context, conn *pgx.Conn) error) error {
	db, err := p.newDatabase()
	t := &template{Database: db, ready: make(chan copied, 1)}
	if err == nil {
		err = t.create(ctx, apply)
	}
	if err != nil {
		return fmt.Errorf("make the template database %s: %w", t.Name, err)
	}
	// Two ahead: one in the channel, one in the maker's hand.
	making, cancel := context.WithCancel(context.Background())
	t.cancel = cancel
	t.maker.Go(func() { t.make(making) })
	if old := p.template.Swap(t); old != nil {
		old.close(true)
	}
	return nil
}

func (t *template) create(ctx context.Context, apply func(ctx context.Context, conn *pgx.Conn) error) error {
	p := t.p
	if err := p.make.exec(ctx, "CREATE DATABASE "+t.id()); err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, p.configFor(t.Name))
	if err != nil {
		return err
	}
	err = apply(ctx, conn)
	bye(conn)
	if err != nil {
		// Not under our context: it may be the reason.
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), makePatience)
		defer cancel()
		_ = t.remove(undo, p.make) // what stays is left to the guard
		return err
	}
	// Slots are not copied, and their names, which are global, are for the copies.
	// Nobody may be connected to what is copied.
	if err := p.make.do(ctx, func(conn *pgx.Conn) error { return clearDatabase(ctx, conn, p.config, t.Name) }); err != nil {
		return err
	}
	return p.make.exec(ctx, "ALTER DATABASE "+t.id()+" ALLOW_CONNECTIONS false")
}

// make keeps copies ready until the context ends.
func (t *template) make(ctx context.Context) {
	for ctx.Err() == nil {
		// A copy once begun is finished: where it is cut off nobody knows whether
		// the database is there.
		db, err := t.copy(context.WithoutCancel(ctx))
		select {
		case t.ready <- copied{db, err}:
		case <-ctx.Done():
			if db != nil {
				t.p.dropper.add(db)
			}
		}
	}
}

// copy makes one database.
func (t *template) copy(ctx context.Context) (*Database, error) {
	ctx, cancel := context.WithTimeout(ctx, makePatience)
	defer cancel()
	options := "TEMPLATE " + t.id()
	if t.p.major >= 15 {
		// Many times cheaper than the log where files are cheap to copy, and it
		// takes the caches of the catalog along.
		options += " STRATEGY FILE_COPY"
	}
	return t.p.createDatabase(ctx, options)
}

// Database is a fresh copy of the template, usually made already. The caller
// drops it.
func (p *Server) Database(ctx context.Context) (*Database, error) {
	t := p.template.Load()
	if t == nil {
		return nil, errors.New("make a database: there is no template yet")
	}
	select {
	case c := <-t.ready:
		if c.database != nil {
			return c.database, nil
		}
		if c.err == nil {
			return nil, errors.New("make a database: the template was replaced")
		}
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a database: %w", ctx.Err())
	}
	// What failed in the background may have failed while the server was away.
	return t.copy(ctx)
}

// close ends the making. With drop, the copies made and the template go too.
func (t *template) close(drop bool) {
	t.cancel()
	t.maker.Wait()
	close(t.ready)
	if !drop {
		return
	}
	for c := range t.ready {
		if c.database != nil {
			t.p.dropper.add(c.database)
		}
	}
	t.p.dropper.add(t.Database)
}

func (p *Server) configFor(database string) *pgx.ConnConfig {
	config := p.config.Copy()
	config.Database = database
	return config
}
