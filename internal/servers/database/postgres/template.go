package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// createDatabaseTimeout limits how long creating one database in the background may take.
const createDatabaseTimeout = time.Minute

// template is the database from which each trial's database is copied. A background goroutine creates the copies
// in advance.
type template struct {
	*Database
	readyCopies   chan copyResult
	stopCopying   context.CancelFunc
	copyGoroutine sync.WaitGroup
	sequences     []sequence
	rights        rights
	// settings are those of ALTER DATABASE. highestStoredID is the highest transaction id in a row.
	settings        []string
	highestStoredID int64
	// ownedByOwner changes only while a job prepares its target, and so before any trial reads it.
	ownedByOwner map[string]*template
}

type copyResult struct {
	database *Database
	err      error
}

// SetTemplate creates the database that [Server.NewDatabase] copies, and replaces any earlier template. The
// function apply creates the schema in the empty database, and must not keep the connection.
func (p *Server) SetTemplate(ctx context.Context, apply database.CreateSchema) error {
	p.facts.set(schemaFacts{})
	return p.setTemplateFrom(ctx, nil, apply)
}

// setTemplateFrom begins with a copy of the source, or with an empty database if that is nil.
func (p *Server) setTemplateFrom(ctx context.Context, source *template, apply database.CreateSchema) error {
	t, err := p.newTemplate(ctx, source, apply)
	if err != nil {
		return err
	}
	if old := p.template.Swap(t); old != nil {
		old.close(true)
	}
	return p.openLogins(ctx)
}

func (p *Server) newTemplate(ctx context.Context, source *template, apply database.CreateSchema) (*template, error) {
	db, err := p.reserveDatabaseName()
	t := &template{Database: db}
	if err == nil {
		err = t.create(ctx, source, func(ctx context.Context, s database.Session) error {
			if err := apply(ctx, s); err != nil {
				return err
			}
			return t.study(ctx)
		})
	}
	if err == nil {
		err = p.passTransactionID(ctx, t.highestStoredID)
	}
	if err != nil {
		return nil, fmt.Errorf("make the template database %s: %w", t.name, err)
	}
	t.startCopying()
	return t, nil
}

// study has a session of its own, because a schema file may have changed the role or the settings of the other.
func (t *template) study(ctx context.Context) error {
	config := t.server.connConfigForDatabase(t.name)
	config.DefaultQueryExecMode = pgx.QueryExecModeExec // each query runs once
	conn, err := connect(ctx, config)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if t.rights, err = t.server.settleRights(ctx, conn); err != nil {
		return fmt.Errorf("read the rights of the roles: %w", err)
	}
	if t.highestStoredID, err = highestStoredID(ctx, conn); err != nil {
		return fmt.Errorf("look for stored transaction ids: %w", err)
	}
	return nil
}

// startCopying keeps two copies ready: one in the channel, and one that the goroutine is waiting to send.
func (t *template) startCopying() {
	copying, cancel := context.WithCancel(context.Background())
	t.readyCopies, t.stopCopying = make(chan copyResult, 1), cancel
	t.copyGoroutine.Go(func() { t.keepCopiesReady(copying) })
}

func (t *template) create(ctx context.Context, source *template, apply database.CreateSchema) error {
	p := t.server
	source = cmp.Or(source, &template{Database: &Database{name: "template1"}})
	if err := p.createConn.exec(ctx, "CREATE DATABASE "+t.quotedName()+" TEMPLATE "+source.quotedName()+p.copyStrategy()); err != nil {
		return err
	}
	if err := p.furnish(ctx, t.name, source.settings, nil); err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, p.connConfigForDatabase(t.name))
	if err != nil {
		return err
	}
	if err = apply(ctx, &writeSession{conn, p}); err == nil {
		t.sequences, err = listSequences(ctx, conn)
	}
	closeConn(conn)
	if err != nil {
		// The cleanup needs a fresh context, because the end of ctx may have caused the error.
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), createDatabaseTimeout)
		defer cancel()
		_ = t.dropNow(undo, p.createConn) // if this fails, the guard process drops the database
		return err
	}
	return t.seal(ctx)
}

// seal removes the template's replication slots and sessions. Slots are not copied, and their names must be free for
// the copies because slot names are global. A database with open sessions cannot be copied.
func (t *template) seal(ctx context.Context) (err error) {
	p := t.server
	if t.settings, err = p.readDatabaseSettings(ctx, t.name); err != nil {
		return err
	}
	if err := p.createConn.withConn(ctx, func(conn *pgx.Conn) error { return clearSessionsAndSlots(ctx, conn, p.config, t.name) }); err != nil {
		return err
	}
	return p.createConn.exec(ctx, "ALTER DATABASE "+t.quotedName()+" ALLOW_CONNECTIONS false")
}

// keepCopiesReady creates copies until the context ends.
func (t *template) keepCopiesReady(ctx context.Context) {
	for ctx.Err() == nil {
		// Never cancel a running CREATE DATABASE, because the harness would then not know whether the database
		// exists.
		db, err := t.createCopy(context.WithoutCancel(ctx))
		select {
		case t.readyCopies <- copyResult{db, err}:
		case <-ctx.Done():
			if db != nil {
				t.server.dropper.scheduleDrop(db)
			}
		}
	}
}

// createCopy creates one database from the template.
func (t *template) createCopy(ctx context.Context) (*Database, error) {
	ctx, cancel := context.WithTimeout(ctx, createDatabaseTimeout)
	defer cancel()
	db, err := t.server.createDatabase(ctx, "TEMPLATE "+t.quotedName()+t.server.copyStrategy())
	if err != nil {
		return nil, err
	}
	if err := t.server.furnish(ctx, db.name, t.settings, t.rights.limitedRoles); err != nil {
		t.server.dropper.scheduleDrop(db)
		return nil, err
	}
	return db, nil
}

// copyStrategy returns the end of a CREATE DATABASE statement. Where copying files is cheap, FILE_COPY is many times
// faster than the default strategy. It also copies the catalog's cache files.
func (p *Server) copyStrategy() string {
	if p.majorVersion < 15 {
		return ""
	}
	return " STRATEGY FILE_COPY"
}

// NewDatabase returns a fresh copy of the template, which is usually ready in advance. The caller drops it.
func (p *Server) NewDatabase(ctx context.Context) (database.Database, error) {
	t := p.template.Load()
	if t == nil {
		return nil, errors.New("make a database: there is no template yet")
	}
	db, err := t.takeCopy(ctx)
	if err != nil {
		return nil, err
	}
	for _, owner := range slices.Sorted(maps.Keys(t.ownedByOwner)) {
		owned, err := t.ownedByOwner[owner].takeCopy(ctx)
		if err != nil {
			return nil, errors.Join(err, db.Drop(context.WithoutCancel(ctx)))
		}
		owned.owner, db.owned = owner, append(db.owned, owned)
	}
	return db, nil
}

func (t *template) takeCopy(ctx context.Context) (*Database, error) {
	select {
	case c := <-t.readyCopies:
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
	return t.createCopy(ctx)
}

// close stops creating copies. If drop is set, it also drops the unused copies and the template.
func (t *template) close(drop bool) {
	for _, owned := range t.ownedByOwner {
		owned.close(drop)
	}
	t.stopCopying()
	t.copyGoroutine.Wait()
	close(t.readyCopies)
	if !drop {
		return
	}
	for c := range t.readyCopies {
		if c.database != nil {
			t.server.dropper.scheduleDrop(c.database)
		}
	}
	t.server.dropper.scheduleDrop(t.Database)
}

func (p *Server) connConfigForDatabase(database string) *pgx.ConnConfig {
	config := p.config.Copy()
	if config.Database = database; p.IsManaged() { // a schema file may have changed the settings of the database
		shieldFromSettings(config, p.knowsSetting)
	}
	return config
}
