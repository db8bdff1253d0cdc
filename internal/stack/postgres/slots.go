package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

// Slot is a replication slot of a database. Positions are those of the server's
// log; 0 where the server tells none.
type Slot struct {
	Name string
	// Active: somebody streams from it.
	Active bool
	// Confirmed is up to where its client has everything, Restart from where on the
	// server keeps its log for it, and Retained how much that is, in bytes.
	Confirmed, Restart, Retained int64
}

// Slots lists the replication slots of the database that are not ours.
func (d *Database) Slots(ctx context.Context) ([]Slot, error) {
	return listOf[Slot](ctx, d, "replication slots", `SELECT slot_name, active, coalesce(confirmed_flush_lsn - '0/0', 0)::bigint,
			coalesce(restart_lsn - '0/0', 0)::bigint, coalesce(greatest(pg_current_wal_lsn() - restart_lsn, 0), 0)::bigint
		FROM pg_replication_slots WHERE database = $1 AND slot_name <> $2 ORDER BY slot_name`, watcherSlot+d.Name)
}

// elsewhere is a database of ours beside those of trials, made when it is first
// needed.
type elsewhere struct {
	mu       sync.Mutex
	database *Database // nil until it is made
	conn     *admin
}

// Elsewhere writes some of the server's log, as a transaction in another database
// than any trial's does, and returns a position at its end: whoever has read the log
// on behalf of a slot, as far as it is on disk, has come past that. The database is
// ours, empty, and dropped when the stack is closed.
func (p *Server) Elsewhere(ctx context.Context) (position int64, err error) {
	const most = 64 << 10 // bytes
	e := &p.elsewhere
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.database == nil {
		// Nobody is ever connected to template0, which would keep it from being copied.
		if e.database, err = p.createDatabase(ctx, "TEMPLATE template0"); err != nil {
			return 0, fmt.Errorf("make a database to write to: %w", err)
		}
		e.conn = &admin{config: p.configFor(e.database.Name)}
	}
	err = e.conn.scan(ctx, `SELECT (pg_logical_emit_message(true, 'outboxtest', $1) - '0/0')::bigint`, []any{strings.Repeat("x", most)}, &position)
	if err != nil {
		return 0, fmt.Errorf("write to the database %s: %w", e.database.Name, err)
	}
	return position, nil
}

// closeElsewhere has it dropped where the data does not go anyway.
func (p *Server) closeElsewhere(drop bool) {
	e := &p.elsewhere
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.database == nil {
		return
	}
	e.conn.close()
	if drop {
		p.dropper.add(e.database)
	}
	e.database = nil
}
