package postgres

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/jackc/pgx/v5"
)

// This file keeps the server's transaction ids above those that rows have stored. A relay whose cursor is such an id would
// otherwise skip every new row.

const (
	// recentIDs is how far [recentCommitsSQL] looks back. The server has to know the fate of each of these transactions.
	recentIDs = 10_000
	// maxUsedUpIDs takes a few seconds to use up.
	maxUsedUpIDs = 2_000_000
	// idsPerLogFile fill one file of pg_xact. A server can begin with the first of them, although that file is missing.
	idsPerLogFile = 1 << 20
	// maxUnfrozenAge is below the age at which PostgreSQL starts a vacuum, even if autovacuum is off.
	maxUnfrozenAge = 150_000_000

	// storedIDQueriesSQL returns a query for each column that may hold a transaction id. A number shows that by its default or
	// by its name. A name such as transaction_id may mean a payment, so it counts only in a schema that asks for transaction ids.
	storedIDQueriesSQL = `WITH columns AS (
			SELECT attrelid, attname, format_type(atttypid, NULL) AS type,
				coalesce(pg_get_expr(adbin, adrelid) ~ 'txid_current|pg_current_xact_id', false) AS is_filled
			FROM pg_attribute JOIN pg_class c ON c.oid = attrelid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
			WHERE relkind = 'r' AND relpersistence <> 't' AND c.oid >= ` + firstOwnOID + ` AND attnum > 0 AND NOT attisdropped)
		SELECT format('SELECT coalesce(max(id), 0)::bigint FROM (SELECT %s::text::numeric AS id FROM ONLY %s) AS ids WHERE id < 2 ^ 48',
			format(CASE WHEN type ~ 'snapshot' THEN 'txid_snapshot_xmax(%I::text::txid_snapshot)' ELSE '%I' END, attname), attrelid::regclass)
		FROM columns WHERE type IN ('xid8', 'pg_snapshot', 'txid_snapshot') OR type IN ('bigint', 'integer', 'numeric') AND (
			is_filled OR attname ~* '(^|_)(t?xid|xact_id)$' OR attname ~* '(^|_)(tx|txn|transaction)(_?id)?$' AND (
				EXISTS (SELECT FROM columns WHERE is_filled OR type = 'xid8')
				OR EXISTS (SELECT FROM pg_proc WHERE oid >= ` + firstOwnOID + ` AND prosrc ~* 'txid_current|pg_current_xact_id')))`
)

func highestStoredID(ctx context.Context, conn *pgx.Conn) (highest int64, _ error) {
	queries, err := queryTexts(ctx, conn, storedIDQueriesSQL)
	if err != nil {
		return 0, err
	}
	for _, query := range queries {
		var id int64
		if err := conn.QueryRow(ctx, query).Scan(&id); err != nil {
			return 0, err
		}
		highest = max(highest, id)
	}
	return highest, nil
}

// passTransactionID makes all later ids higher than this one. It may restart the server.
func (p *Server) passTransactionID(ctx context.Context, id int64) error {
	if id == 0 {
		return nil
	}
	var next int64
	if err := p.monitorConn.scanRow(ctx, "SELECT txid_snapshot_xmax(txid_current_snapshot())", nil, &next); err != nil {
		return err
	}
	count := id + 1 - next
	c, isLocal := p.Managed.(*cluster)
	switch {
	case count <= recentIDs:
	case isLocal && c.canResetLog():
		if err := c.restartAfterID(ctx, id); err != nil {
			return err
		}
		count = recentIDs
	case count > maxUsedUpIDs, !p.IsManaged():
		p.noteDifference("transaction ids above %d, which a row of the schema files holds, because only a local PostgreSQL can skip so many", id)
		return nil
	}
	return p.useUpIDs(ctx, count)
}

func (p *Server) useUpIDs(ctx context.Context, count int64) error {
	if count <= 0 {
		return nil
	} else if count > maxUsedUpIDs {
		return errors.New("the transaction ids of the other server are too far ahead")
	}
	return p.monitorConn.exec(ctx, fmt.Sprintf("DO $$ BEGIN FOR i IN 1..%d LOOP PERFORM txid_current(); ROLLBACK; END LOOP; PERFORM txid_current(); END $$", count-1))
}

const resetProgram = "pg_resetwal"

func (c *cluster) canResetLog() bool { return c.binaries.has(resetProgram) }

// restartAfterID stays in the id's own epoch if it can, because a service may compare an id with the 32 bits of xmin. A later epoch
// leaves those bits as they are, so no row grows old.
func (c *cluster) restartAfterID(ctx context.Context, id int64) error {
	flag := fmt.Sprint("--epoch=", id>>32+1)
	if id < maxUnfrozenAge {
		flag = fmt.Sprint("--next-transaction-id=", (id/idsPerLogFile+1)*idsPerLogFile)
	}
	if err := c.RequestShutdown(); err != nil {
		return err
	}
	select {
	case <-c.Done():
	case <-ctx.Done():
		return ctx.Err()
	}
	err := errors.Join(c.Kill(), c.runAsServerUser(ctx, filepath.Join(c.binaries.dir, resetProgram), flag, c.dataDir))
	return errors.Join(err, c.Restart(ctx))
}
