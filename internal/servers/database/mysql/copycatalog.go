package mysql

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// copyCatalog is what a copier keeps of the catalog, which is too slow to read for each view.
type copyCatalog struct {
	version   string
	catalog   *database.Catalog
	sequences []string
}

const (
	// catalogVersionSQL counts the statements that may have changed a schema.
	catalogVersionSQL = "SHOW GLOBAL STATUS WHERE variable_name REGEXP '^Com_(create|alter|drop|rename)_'"

	otherObjectsSQL = `SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE()
		UNION ALL SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE()
		UNION ALL SELECT routine_name FROM information_schema.routines WHERE routine_schema = DATABASE() ORDER BY 1`

	cascadesSQL = `SELECT referenced_table_name, table_name, update_rule IN ('CASCADE', 'SET NULL') AND NOT unique_constraint_name <=> 'PRIMARY'
		FROM information_schema.referential_constraints
		WHERE constraint_schema = DATABASE() AND (update_rule IN ('CASCADE', 'SET NULL') OR delete_rule IN ('CASCADE', 'SET NULL'))`
)

func (c *copier) refreshCatalog(ctx context.Context) error {
	counts, err := queryTexts(ctx, c.tx, catalogVersionSQL)
	version := fmt.Sprint(counts)
	if err != nil || version == c.version {
		return err
	}
	tables, tablesErr := listTables(ctx, c.tx, c.db.name)
	sequences, sequencesErr := listObjects(ctx, c.tx, c.db.name, "SEQUENCE")
	objects, objectsErr := queryTexts(ctx, c.tx, otherObjectsSQL)
	cascades, cascadesErr := queryTexts(ctx, c.tx, cascadesSQL)
	if err := cmp.Or(tablesErr, sequencesErr, objectsErr, cascadesErr); err != nil {
		return err
	}
	catalog := &database.Catalog{Signature: fmt.Sprint(tables, objects), Tables: map[string]*database.CopiedTable{}}
	for _, t := range tables {
		if catalog.Tables[spellName(t.name)], err = c.describe(ctx, t, version); err != nil {
			return err
		}
	}
	for _, row := range cascades {
		if parent, child := catalog.Tables[spellName(row[0])], spellName(row[1]); parent != nil {
			if parent.FollowKey = append(parent.FollowKey, child); row[2] == "1" {
				parent.FollowUpdate = append(parent.FollowUpdate, child)
			}
		}
	}
	c.copyCatalog = copyCatalog{version, catalog, sequences}
	return nil
}

// describe counts rows, because the server learns the size of a new table only after a while.
func (c *copier) describe(ctx context.Context, t table, version string) (*database.CopiedTable, error) {
	beyond, err := queryTexts(ctx, c.tx, fmt.Sprintf("SELECT 1 FROM %s LIMIT %d, 1", quoteName(t.name), database.ManyRows))
	described := &database.CopiedTable{SQLName: quoteName(t.name), SQLColumns: t.writableColumns(), IsLarge: len(beyond) > 0}
	if !described.IsLarge { // any of the statements may have created it anew
		described.Storage = version
	}
	if !slices.ContainsFunc(t.columns, func(c column) bool { return c.isPrimary && !c.isLoggedExactly() }) {
		described.Key, described.SQLKey = t.key(), joinNames(t.key())
	}
	return described, err
}

func (c column) isLoggedExactly() bool {
	return strings.HasSuffix(c.dataType, "int") || strings.HasSuffix(c.dataType, "char")
}
