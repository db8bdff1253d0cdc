package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// This file saves and restores materialized views. A refresh gives a view new storage, and a concurrent one shows in the commit log.
// So a [database.Saver] notices both as it does for a table, and reads no view that has not been refreshed.

func (c *copyCatalog) addViews(ctx context.Context, conn *pgx.Conn) error {
	rows, err := conn.Query(ctx, "SELECT format('%I.%I', nspname, relname), relfilenode::text, relispopulated FROM "+relationsSQL+" WHERE relkind = 'm' AND "+isOfTargetSQL)
	if err != nil {
		return err
	}
	var name, storage string
	var isPopulated bool
	c.isPopulated = map[string]bool{}
	_, err = pgx.ForEachRow(rows, []any{&name, &storage, &isPopulated}, func() error {
		c.catalog.Tables[name], c.isPopulated[name] = &database.CopiedTable{SQLName: name, Storage: storage, IsView: true}, isPopulated
		return nil
	})
	return err
}

// checksumOf does not depend on the order of the rows.
func (c *copier) checksumOf(ctx context.Context, view *database.CopiedTable) (chunks []string, err error) {
	if !c.isPopulated[view.SQLName] {
		return nil, nil
	}
	var checksum string
	err = c.conn.QueryRow(ctx, "SELECT concat(count(*), ' ', sum(hashtextextended(ROW(v.*)::text, 0))) FROM "+view.SQLName+" v").Scan(&checksum)
	return []string{checksum}, err
}

// viewsWithSourcesSQL lists the materialized views $1 and those that they read, also through plain views. Each follows its sources.
// The catalog does not say what a function reads, so the older view comes first. The depth has a limit because plain views can form a cycle.
const viewsWithSourcesSQL = `WITH RECURSIVE sources (id, depth) AS (
		SELECT unnest($1::text[]::regclass[])::oid, 0
		UNION SELECT refobjid, depth + 1 FROM sources JOIN pg_rewrite r ON ev_class = id AND ev_type = '1'
			JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND refclassid = 'pg_class'::regclass AND refobjid <> id
			WHERE depth < 100)
	SELECT format('%I.%I', nspname, relname), relispopulated FROM ` + relationsSQL + `
		JOIN (SELECT id, max(depth) AS depth FROM sources GROUP BY id) AS deepest ON id = c.oid WHERE relkind = 'm' ORDER BY depth DESC, c.oid`

// refreshViews refreshes the views that were populated, and empties the others. A source that is not populated is so for the meantime.
func refreshViews(ctx context.Context, conn *pgx.Conn, views []*database.TableRows) error {
	if len(views) == 0 {
		return nil
	}
	var filled, emptied []string
	for _, rows := range views {
		if len(rows.Chunks) > 0 {
			filled = append(filled, rows.Table.SQLName)
		} else {
			emptied = append(emptied, rows.Table.SQLName)
		}
	}
	rows, err := conn.Query(ctx, viewsWithSourcesSQL, filled)
	if err != nil {
		return err
	}
	statements := []string{"SET LOCAL row_security = on"} // a refresh runs as the view's owner, whom a policy may bind
	var name string
	var isPopulated bool
	if _, err := pgx.ForEachRow(rows, []any{&name, &isPopulated}, func() error {
		isFilled := slices.Contains(filled, name)
		if isFilled || !isPopulated {
			statements = append(statements, "REFRESH MATERIALIZED VIEW "+name)
		}
		if !isFilled && !isPopulated {
			emptied = append(emptied, name)
		}
		return nil
	}); err != nil {
		return err
	}
	for _, name := range emptied {
		statements = append(statements, "REFRESH MATERIALIZED VIEW "+name+" WITH NO DATA")
	}
	for _, statement := range statements {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}
