package postgres

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// base is a database that holds a loaded dump. Templates are copies of it.
type base struct {
	*Database
	key   string
	slots []database.LogicalSlot
	// transactionID is later than those of all its rows.
	transactionID string
	settings      []string
	facts         schemaFacts
}

// SetTemplateOnBase implements [database.BaseKeeper].
func (p *Server) SetTemplateOnBase(ctx context.Context, key string, load, apply database.CreateSchema) (_ []database.LogicalSlot, err error) {
	b := p.base.Load()
	if b == nil || b.key != key {
		if b, err = p.loadBase(ctx, key, load); err != nil {
			return nil, err
		}
		if old := p.base.Swap(b); old != nil {
			p.dropper.scheduleDrop(old.Database)
		}
		p.shareBase(ctx, b)
	}
	p.facts.set(b.facts)
	return b.slots, p.setTemplateFrom(ctx, &template{Database: b.Database, settings: b.settings}, apply)
}

func (p *Server) loadBase(ctx context.Context, key string, load database.CreateSchema) (*base, error) {
	db, err := p.reserveDatabaseName()
	if err != nil {
		return nil, err
	}
	b, loaded := &base{Database: db, key: key}, &template{Database: db}
	p.facts.set(schemaFacts{})
	err = loaded.create(ctx, nil, func(ctx context.Context, s database.Session) (err error) {
		if err := load(ctx, s); err != nil {
			return err
		}
		if b.slots, err = s.(database.SlotLister).ListLogicalSlots(ctx); err != nil {
			return err
		}
		// Otherwise the planner would know no table, and each trial's first scan would write every page to mark its rows as committed.
		if _, err := s.Run(ctx, "VACUUM (ANALYZE)"); err != nil {
			return fmt.Errorf("vacuum the loaded dump: %w", err)
		}
		row, err := s.Run(ctx, "SELECT pg_current_xact_id()::xid AS id")
		b.transactionID = row["id"]
		return err
	})
	b.settings, b.facts = loaded.settings, p.facts.get()
	return b, err
}

// loadedSeed is a copy of the files of a server with a base.
type loadedSeed struct {
	dir       string
	base      *base
	usesSCRAM bool
}

// shareBase lets the local servers that start later begin with the first base of the session. Without pg_basebackup, or without
// room for the copy, each of them loads the dump itself.
func (p *Server) shareBase(ctx context.Context, b *base) {
	c, isLocal := p.Managed.(*cluster)
	if !isLocal || c.Seed == nil {
		return
	}
	c.Seed.loadOnce.Do(func() {
		dir := c.Seed.dir + "-loaded"
		if c.makeFolder(dir) == nil && c.takeBaseBackup(ctx, p, dir) == nil {
			c.Seed.loaded.Store(&loadedSeed{dir, b, p.usesSCRAM.Load()})
		}
	})
}

func (p *Server) adoptBaseOfSeed() {
	c, isLocal := p.Managed.(*cluster)
	if !isLocal || c.loadedSeed == nil {
		return
	}
	own := *c.loadedSeed.base
	own.Database = &Database{name: own.name, server: p, cancelCleanup: func() {}}
	p.base.Store(&own)
	p.Options.RunID += "b" // this server may replace the seed's own, whose names are taken
	p.usesSCRAM.Store(c.loadedSeed.usesSCRAM)
}

// notFromBaseSQL returns a condition for the rows that were written after the dump had been loaded.
func (p *Server) notFromBaseSQL() string {
	if b := p.base.Load(); b != nil {
		return fmt.Sprintf("age(xmin) < (SELECT age('%s'::xid))", b.transactionID)
	}
	return "true"
}

// largeTableSQL returns no row for a small table or a view. Its column is the primary key if a sequence counts that up.
const largeTableSQL = `SELECT (SELECT quote_ident(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]
		JOIN pg_sequence ON seqrelid = pg_get_serial_sequence(c.oid::regclass::text, attname)::regclass
		WHERE indrelid = c.oid AND indisprimary AND seqincrement > 0 AND NOT seqcycle)
	FROM pg_class c WHERE oid = to_regclass($1) AND relkind IN ('r', 'p') AND reltuples > $2::int`

// NewRowConditions implements [database.Narrowing].
func (d *Database) NewRowConditions(ctx context.Context, table string) (written, added string) {
	var key *string
	if err := d.Conn().QueryRow(ctx, largeTableSQL, table, database.ManyRows).Scan(&key); err != nil {
		return "", ""
	}
	var highest int64
	if key != nil && d.Conn().QueryRow(ctx, fmt.Sprintf("SELECT max(%s) FROM %s", *key, table)).Scan(&highest) == nil {
		added = fmt.Sprintf("%s > %d", *key, highest)
	}
	return d.server.notFromBaseSQL(), added
}
