package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

type tableDigest [sha256.Size]byte

// A publication that lacks a replica identity would refuse the deletes of [DemotedPrimary.CatchUpWith].
const dropPublicationsSQL = `DO $$ DECLARE publication name; BEGIN
	FOR publication IN SELECT pubname FROM pg_publication LOOP EXECUTE format('DROP PUBLICATION %I', publication); END LOOP;
END $$`

// CatchUpWith gives the tables the rows that they have on the new primary, in one transaction. A poll on an old
// connection then finds new rows, as it does on a standby, and learns of the failover when it writes.
func (p *DemotedPrimary) CatchUpWith(ctx context.Context, newPrimary *pgx.Conn) error {
	err := pgx.BeginTxFunc(ctx, newPrimary, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(pgx.Tx) error {
		var snapshot string
		var nextID int64
		if err := newPrimary.QueryRow(ctx, "SELECT s::text, txid_snapshot_xmax(s) FROM txid_current_snapshot() s").Scan(&snapshot, &nextID); err != nil || snapshot == p.lastSnapshot {
			return err
		}
		if err := p.skipTransactionIDs(ctx, nextID); err != nil {
			return err
		}
		if err := p.copyChangedTables(ctx, newPrimary); err != nil {
			return err
		}
		p.lastSnapshot = snapshot
		return nil
	})
	if err != nil {
		return fmt.Errorf("copy the new primary's rows to the old one: %w", err)
	}
	return nil
}

// skipTransactionIDs uses up the ids below next. Some relays read only the rows whose stored transaction id is below
// that of every running transaction.
func (p *DemotedPrimary) skipTransactionIDs(ctx context.Context, next int64) (err error) {
	for id := int64(0); id < next && err == nil; {
		err = p.conn.QueryRow(ctx, "SELECT txid_current()").Scan(&id)
	}
	return err
}

func (p *DemotedPrimary) copyChangedTables(ctx context.Context, newPrimary *pgx.Conn) error {
	own, err := listTablesWithRows(ctx, p.conn)
	if err != nil {
		return err
	}
	others, err := listTablesWithRows(ctx, newPrimary)
	if err != nil {
		return err
	}
	copied := map[string]tableDigest{}
	err = pgx.BeginFunc(ctx, p.conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, dropPublicationsSQL); err != nil {
			return err
		}
		for _, table := range slices.DeleteFunc(own, func(name string) bool { return !slices.Contains(others, name) }) {
			if copied[table], err = p.copyTableIfChanged(ctx, newPrimary, table); err != nil {
				return fmt.Errorf("%s: %w", table, err)
			}
		}
		return nil
	})
	if err == nil {
		maps.Copy(p.digestByTable, copied)
	}
	return err
}

// copyTableIfChanged leaves an unchanged table alone, because a transaction from before the failover may still have a
// lock on one of its rows. It returns the digest of the table's rows.
func (p *DemotedPrimary) copyTableIfChanged(ctx context.Context, newPrimary *pgx.Conn, table string) (tableDigest, error) {
	has, isKnown := p.digestByTable[table]
	if !isKnown {
		rows, err := readTable(ctx, p.conn, table)
		if err != nil {
			return has, err
		}
		has = sha256.Sum256(rows)
	}
	rows, err := readTable(ctx, newPrimary, table)
	if err != nil || sha256.Sum256(rows) == has {
		return has, err
	}
	if _, err = p.conn.Exec(ctx, "DELETE FROM ONLY "+table); err == nil {
		_, err = p.conn.PgConn().CopyFrom(ctx, bytes.NewReader(rows), "COPY "+table+" FROM STDIN")
	}
	return sha256.Sum256(rows), err
}

func readTable(ctx context.Context, conn *pgx.Conn, table string) ([]byte, error) {
	var rows bytes.Buffer
	_, err := conn.PgConn().CopyTo(ctx, &rows, "COPY "+table+" TO STDOUT")
	return rows.Bytes(), err
}

// listTablesWithRows returns the quoted names of the target's tables that hold rows.
func listTablesWithRows(ctx context.Context, conn *pgx.Conn) (names []string, err error) {
	err = conn.QueryRow(ctx, "SELECT array_agg(format('%I.%I', nspname, relname)) FROM "+targetTablesSQL+" AND relkind = 'r'").Scan(&names)
	return names, err
}
