package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

// Slot is a replication slot of a database. Its positions are byte positions in the write-ahead log (LSNs). A
// position is 0 if the server reports none.
type Slot struct {
	Name string
	// IsActive means that a client is streaming from the slot.
	IsActive bool
	// ConfirmedFlushLSN is the position before which the slot's client has confirmed everything. RestartLSN is the
	// position from which the server keeps the write-ahead log (WAL). RetainedWALBytes is the size of the WAL that
	// the server keeps for this slot.
	ConfirmedFlushLSN, RestartLSN, RetainedWALBytes int64
}

// Slots lists the replication slots of the database, except the harness's own.
func (d *Database) Slots(ctx context.Context) ([]Slot, error) {
	return queryList[Slot](ctx, d, "replication slots", `SELECT slot_name, active, coalesce(confirmed_flush_lsn - '0/0', 0)::bigint,
			coalesce(restart_lsn - '0/0', 0)::bigint, coalesce(greatest(pg_current_wal_lsn() - restart_lsn, 0), 0)::bigint
		FROM pg_replication_slots WHERE database = $1 AND slot_name <> $2 ORDER BY slot_name`, d.Name, commitSlotPrefix+d.Name)
}

// CreateSlot creates a replication slot in the database. [Database.Drop] removes it.
func (d *Database) CreateSlot(ctx context.Context, slot LogicalSlot) error {
	conn, err := d.Connect(ctx)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if _, err := conn.Exec(ctx, "SELECT pg_create_logical_replication_slot($1, $2)", slot.Name, slot.Plugin); err != nil {
		return fmt.Errorf("create the replication slot %s: %w", slot.Name, err)
	}
	return nil
}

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
		e.conn = &adminConn{config: p.connConfigForDatabase(e.database.Name)}
	}
	err = e.conn.scanRow(ctx, `SELECT (pg_logical_emit_message(true, 'outboxtest', $1) - '0/0')::bigint`, []any{strings.Repeat("x", messageSize)}, &position)
	if err != nil {
		return 0, fmt.Errorf("write to the database %s: %w", e.database.Name, err)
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
