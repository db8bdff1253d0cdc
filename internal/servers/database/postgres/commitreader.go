package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// maxLinesInSlot is how many lines that have been read may stay in the slot, where the server decodes them again for each
// reading. Taking them out costs as much as one more reading.
const maxLinesInSlot = 50

// commitReader remembers what a database's commit slot has shown. It takes a transaction out of the slot only after it has
// stored that transaction, so a reading that is cut short loses nothing.
type commitReader struct {
	// keepsSlotWhole is set before a failover. The standby may lack commits, so it must show its own from the beginning.
	keepsSlotWhole atomic.Bool

	mu sync.Mutex
	knownCommits
}

// knownCommits is the beginning of one server's log. Only the flushed log is decoded, so a restart takes nothing away.
type knownCommits struct {
	server *Server
	// list has its times on the server's clock.
	list []database.Commit
	// lastCommit is the position of the last transaction, even if the list leaves that one out.
	lastCommit int64
	// logEnd is where the flushed log ended before the last complete reading.
	logEnd int64
}

// read returns all commits so far. The caller must not change the list.
func (r *commitReader) read(ctx context.Context, d *Database) ([]database.Commit, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		if primary := d.Primary(); primary != r.server {
			r.knownCommits = knownCommits{server: primary}
		}
		// After a promotion in the meantime, either server may have answered.
		if err := r.catchUp(ctx, d); d.Primary() == r.server {
			return r.list, err
		}
	}
}

func (r *commitReader) catchUp(ctx context.Context, d *Database) error {
	var logEnd int64
	if err := d.Conn().QueryRow(ctx, "SELECT (pg_catalog.pg_current_wal_flush_lsn() - '0/0')::bigint").Scan(&logEnd); err != nil || logEnd == r.logEnd {
		return err
	}
	lineCount, err := r.peek(ctx, d)
	if err != nil {
		return err
	}
	if r.logEnd = logEnd; lineCount <= maxLinesInSlot || r.lastCommit == 0 || r.keepsSlotWhole.Load() {
		return nil
	}
	return d.Conn().QueryRow(ctx, "SELECT count(*) FROM pg_logical_slot_get_binary_changes($1, $2::text::pg_lsn, NULL)",
		d.commitSlot(), fmt.Sprintf("%X/%X", r.lastCommit>>32, uint32(r.lastCommit))).Scan(&lineCount)
}

// peek adds the new transactions of the slot. It tells them by their positions, because a restart may set the slot back.
func (r *commitReader) peek(ctx context.Context, d *Database) (lineCount int, _ error) {
	// The option skip-empty-xacts must stay off. With it, PostgreSQL 16 and older print a message that precedes a
	// transaction's first row outside that transaction, and print no commit for a transaction of messages alone.
	rows, err := d.Conn().Query(ctx, `SELECT (lsn - '0/0')::bigint, xid, data
		FROM pg_logical_slot_peek_binary_changes($1, NULL, NULL, 'include-timestamp', 'on', 'include-xids', 'off')`, d.commitSlot())
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	var lines []string
	var begin int64
	for ; rows.Next(); lineCount++ {
		var position int64
		var id uint32
		var data []byte
		if err := rows.Scan(&position, &id, &data); err != nil {
			return 0, err
		}
		text, isCommit := strings.CutPrefix(string(data), "COMMIT (at ")
		if !isCommit {
			if len(lines) == 0 {
				begin = position
			}
			lines = append(lines, text)
			continue
		}
		if _, isOwn := d.ownTransactions.Load(id); !isOwn && position > r.lastCommit {
			if err := r.add(database.Commit{Position: position, BeginPosition: begin}, strings.TrimSuffix(text, ")"), lines); err != nil {
				return 0, err
			}
		}
		lines, r.lastCommit = lines[:0], max(r.lastCommit, position)
	}
	return lineCount, rows.Err()
}

// add leaves out a transaction that has changed nothing.
func (k *knownCommits) add(commit database.Commit, timestamp string, lines []string) (err error) {
	for _, line := range lines {
		if change, ok := parseChange(line); ok {
			commit.Changes = append(commit.Changes, change)
		}
	}
	if len(commit.Changes) == 0 {
		return nil
	}
	if commit.CommittedAt, err = parseTimestamp(timestamp); err == nil {
		k.list = append(k.list, commit)
	}
	return err
}
