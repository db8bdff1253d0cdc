package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// Slots lists the replication slots of the database, except the harness's own.
func (d *Database) Slots(ctx context.Context) ([]database.Slot, error) {
	return queryList[database.Slot](ctx, d, "replication slots", `SELECT slot_name, active, coalesce(confirmed_flush_lsn - '0/0', 0)::bigint,
			coalesce(restart_lsn - '0/0', 0)::bigint, coalesce(greatest(pg_current_wal_lsn() - restart_lsn, 0), 0)::bigint
		FROM pg_replication_slots WHERE database = $1 AND slot_name <> $2 ORDER BY slot_name`, d.name, d.commitSlot())
}

// CreateSlot creates a replication slot in the database. [Database.Drop] removes it.
func (d *Database) CreateSlot(ctx context.Context, slot database.LogicalSlot) error {
	conn, err := d.Connect(ctx)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if _, err := conn.Exec(ctx, "SELECT pg_create_logical_replication_slot($1, $2)", slot.Name, slot.Plugin); hasErrorCode(err, codeDuplicateObject) {
		return database.ErrSlotExists
	} else if err != nil {
		return fmt.Errorf("create the replication slot %s: %w", slot.Name, err)
	}
	return nil
}

// SkipToEndOfLog implements [database.Slotted].
func (d *Database) SkipToEndOfLog(ctx context.Context) error {
	const sql = "SELECT count(pg_replication_slot_advance(slot_name, pg_current_wal_flush_lsn())) FROM pg_replication_slots WHERE database = current_database()"
	if err := d.FlushCommits(ctx); err != nil {
		return err
	}
	if err := d.Conn().QueryRow(ctx, sql).Scan(new(int)); err != nil {
		return fmt.Errorf("advance the replication slots of the database %s: %w", d.name, err)
	}
	return nil
}

// AdvanceLog is [Server.AdvanceWAL] on the database's primary.
func (d *Database) AdvanceLog(ctx context.Context) (int64, error) { return d.Primary().AdvanceWAL(ctx) }

// scratchDatabase is an extra database that no trial uses. It is created on first use.
type scratchDatabase struct {
	mu       sync.Mutex
	database *Database // nil until the first use
	conn     *adminConn
}

// AdvanceWAL writes to the write-ahead log (WAL) from an extra database that no trial uses. It returns the WAL
// position after that write. A replication client that has read all flushed WAL records has reached at least that
// position. The extra database stays empty and is dropped on Close.
func (p *Server) AdvanceWAL(ctx context.Context) (position int64, err error) {
	const messageSize = 64 << 10 // bytes
	e := &p.scratchDatabase
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.database == nil {
		// A database with connections cannot be copied, and template0 never has any.
		if e.database, err = p.createDatabase(ctx, "TEMPLATE template0"); err != nil {
			return 0, fmt.Errorf("make a database to write to: %w", err)
		}
		e.conn = &adminConn{config: p.connConfigForDatabase(e.database.name)}
	}
	err = e.conn.scanRow(ctx, `SELECT (pg_logical_emit_message(true, 'outboxtest', $1) - '0/0')::bigint`, []any{strings.Repeat("x", messageSize)}, &position)
	if err != nil {
		return 0, fmt.Errorf("write to the database %s: %w", e.database.name, err)
	}
	return position, nil
}

// closeScratchDatabase closes the connection to the scratch database, and optionally drops the database.
func (p *Server) closeScratchDatabase(drop bool) {
	e := &p.scratchDatabase
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.database == nil {
		return
	}
	e.conn.close()
	if drop {
		p.dropper.scheduleDrop(e.database)
	}
	e.database = nil
}
