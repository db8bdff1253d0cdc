package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// These are the SQLSTATE codes that the harness tells apart.
const (
	codeLockNotAvailable      = "55P03"
	codeUndefinedFile         = "58P01"
	codeInsufficientPrivilege = "42501"
)

const (
	// commitSlotLockTimeout is how long a new slot on an external server waits for one open transaction.
	commitSlotLockTimeout = 2 * time.Second
	// commitSlotTimeout limits all attempts together. Parallel jobs share an external server, and a fault in one
	// job may keep a transaction open for a while. Such a transaction ends with its trial, so it is waited for.
	commitSlotTimeout = time.Minute
)

var errLastFreeSlot = errors.New("the harness leaves the server's last free replication slot to others: raise max_replication_slots")

// WatchCommits makes the server keep every transaction that commits from now on, so that [Database.Commits] can
// read it. PostgreSQL creates the slot for that only after all open write transactions, in any database, have
// ended. The error is a sentence for the user that says why there is no slot.
func (d *Database) WatchCommits(ctx context.Context) error {
	if err := d.ensureCommitSlot(ctx); err != nil {
		return fmt.Errorf("this PostgreSQL gave the harness no logical slot (%w)", err)
	}
	return nil
}

func (d *Database) ensureCommitSlot(ctx context.Context) error {
	if d.server.IsManaged() {
		return d.createCommitSlot(ctx, 0)
	}
	if err := d.requireFreeSlots(ctx, 2); err != nil {
		return err
	}
	if err := d.createCommitSlotUnlessBlocked(ctx); err != nil {
		return err
	}
	// Parallel jobs may all have counted the same free slots.
	if err := d.requireFreeSlots(ctx, 1); err != nil {
		return errors.Join(err, d.dropCommitSlot(ctx))
	}
	return nil
}

func (d *Database) commitSlot() string { return commitSlotPrefix + cmp.Or(d.slotSuffix, d.name) }

func (d *Database) dropCommitSlot(ctx context.Context) error {
	return d.Conn().QueryRow(ctx, "SELECT true FROM pg_drop_replication_slot($1)", d.commitSlot()).Scan(new(bool))
}

// requireFreeSlots returns an error if the server has fewer free replication slots than needed.
func (d *Database) requireFreeSlots(ctx context.Context, needed int) error {
	var free int
	if err := d.Conn().QueryRow(ctx, "SELECT current_setting('max_replication_slots')::int - count(*) FROM pg_replication_slots").Scan(&free); err != nil {
		return fmt.Errorf("count the free replication slots: %w", err)
	}
	if free < needed {
		return errLastFreeSlot
	}
	return nil
}

// createCommitSlot makes one attempt to create the slot. A lockTimeout of 0 sets no limit.
func (d *Database) createCommitSlot(ctx context.Context, lockTimeout time.Duration) error {
	var created bool
	err := d.Conn().QueryRow(ctx, "SELECT pg_create_logical_replication_slot($1, 'test_decoding') IS NOT NULL FROM set_config('lock_timeout', $2, true)",
		d.commitSlot(), strconv.FormatInt(lockTimeout.Milliseconds(), 10)).Scan(&created)
	switch {
	case hasErrorCode(err, codeUndefinedFile):
		return fmt.Errorf("the plugin test_decoding is not installed; on Fedora it is in the package postgresql-contrib: %w", err)
	case hasErrorCode(err, codeInsufficientPrivilege):
		return fmt.Errorf("the user needs the REPLICATION attribute and the right to use test_decoding: %w", err)
	}
	return err
}

// createCommitSlotUnlessBlocked gives up as soon as a foreign transaction has stayed open for a whole attempt.
func (d *Database) createCommitSlotUnlessBlocked(ctx context.Context) error {
	deadline := time.Now().Add(commitSlotTimeout)
	var before *writeTransaction
	for {
		oldest, err := d.oldestWriteTransaction(ctx)
		if err != nil {
			return err
		}
		switch isStillOpen := oldest.is(before); {
		case oldest.is(d.server.commitSlotBlocker.Load()): // otherwise every trial would wait for it anew
			return oldest.blocksSlotError()
		case isStillOpen && (!oldest.IsOfHarness || time.Now().After(deadline)):
			d.server.commitSlotBlocker.Store(oldest)
			return oldest.blocksSlotError()
		case time.Now().After(deadline):
			return fmt.Errorf("a new slot has to wait for all open write transactions, and one followed another for %v", commitSlotTimeout)
		}
		if err := d.createCommitSlot(ctx, commitSlotLockTimeout); !hasErrorCode(err, codeLockNotAvailable) {
			return err
		}
		before = oldest
	}
}

// writeTransaction is an open transaction that has an id.
type writeTransaction struct {
	ID, Database, User string
	// PID is 0 for a prepared transaction, which has a GID instead.
	PID int32
	GID string
	// IsOfHarness means that the transaction belongs to the harness or to the target of a trial.
	IsOfHarness bool
}

// oldestWriteTransaction returns nil if no write transaction is open on the server. It reads only columns that
// every user may see.
func (d *Database) oldestWriteTransaction(ctx context.Context) (*writeTransaction, error) {
	rows, err := d.Conn().Query(ctx, `SELECT id::text, coalesce(datname::text, ''), coalesce(usename::text, ''), pid, gid,
			coalesce(application_name = $1 OR starts_with(datname, $2), false)
		FROM (SELECT backend_xid AS id, datname, usename, pid, '' AS gid, application_name FROM pg_stat_activity WHERE backend_xid IS NOT NULL
			UNION ALL SELECT transaction, database, owner, 0, gid, '' FROM pg_prepared_xacts) AS writers
		ORDER BY age(id) DESC LIMIT 1`, server.ClientName, server.NamePrefix)
	var oldest *writeTransaction
	if err == nil {
		oldest, err = pgx.CollectOneRow(rows, pgx.RowToAddrOfStructByPos[writeTransaction])
	}
	if err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return nil, fmt.Errorf("look for open write transactions: %w", err)
	}
	return oldest, nil
}

// is reports whether t and other both exist and are the same transaction.
func (t *writeTransaction) is(other *writeTransaction) bool {
	return t != nil && other != nil && t.ID == other.ID
}

func (t *writeTransaction) blocksSlotError() error {
	name := fmt.Sprintf("the transaction of process %d", t.PID)
	if t.PID == 0 {
		name = fmt.Sprintf("the prepared transaction %q", t.GID)
	}
	return fmt.Errorf("a new slot has to wait for all open write transactions, and %s of the user %s in the database %s stayed open for more than %v",
		name, t.User, t.Database, commitSlotLockTimeout)
}

// hasErrorCode reports whether err is an error of the server with the given SQLSTATE.
func hasErrorCode(err error, code string) bool {
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pgErr.Code == code
}
