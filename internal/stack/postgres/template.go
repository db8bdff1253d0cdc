package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// createTimeout limits how long creating one database in the background may take.
const makePatience = time.Minute

// template is the database that trials' databases are copied from. Its goroutine keeps copies ready.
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

// SetTemplate creates the database that [Server.NewDatabase] copies, and replaces any earlier template. The
// function apply creates the schema in the empty database, and must not keep the connection.
func (p *Server) Template(ctx context.Context, apply func(ctx context.Context, conn *pgx.Conn) error) error {
	db, err := p.newDatabase()
	t := &template{Database: db, ready: make(chan copied, 1)}
	if err == nil {
		err = t.create(ctx, apply)
	}
	if err != nil {
		return fmt.Errorf("make the template database %s: %w", t.Name, err)
	}
	// Two copies are kept ready: one in the channel, and one that the goroutine is waiting to send.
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
		// The cleanup needs a fresh context, because the end of ctx may have caused the error.
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), makePatience)
		defer cancel()
		_ = t.remove(undo, p.make) // the guard drops the database if this fails
		return err
	}
	// Slots are not copied, and the copies need the slots' names, which are global. Also, a database with
	// connections cannot be copied.
	if err := p.make.do(ctx, func(conn *pgx.Conn) error { return clearDatabase(ctx, conn, p.config, t.Name) }); err != nil {
		return err
	}
	return p.make.exec(ctx, "ALTER DATABASE "+t.id()+" ALLOW_CONNECTIONS false")
}

// keepCopiesReady creates copies until the context ends.
func (t *template) make(ctx context.Context) {
	for ctx.Err() == nil {
		// A started copy is always finished. After a cancellation it would be unknown whether the database exists.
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

// copy creates one database from the template.
func (t *template) copy(ctx context.Context) (*Database, error) {
	ctx, cancel := context.WithTimeout(ctx, makePatience)
	defer cancel()
	options := "TEMPLATE " + t.id()
	if t.p.major >= 15 {
		// Where copying files is cheap, FILE_COPY is many times faster than the default strategy. It also copies
		// the catalog's cache files.
		options += " STRATEGY FILE_COPY"
	}
	return t.p.createDatabase(ctx, options)
}

// NewDatabase returns a fresh copy of the template, which is usually ready in advance. The caller drops it.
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
	// The background copy may have failed only because the server was down, so try again.
	return t.copy(ctx)
}

// close stops creating copies. If drop is set, it also drops the unused copies and the template.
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
