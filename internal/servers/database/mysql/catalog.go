package mysql

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// table is what the catalog says of one of the target's tables.
type table struct {
	name    string
	columns []column
	// columnsByKey has the columns of each unique index.
	columnsByKey map[string][]string
}

type column struct {
	name string
	// dataType is the bare type, such as bigint.
	dataType string

	isUnsigned, isGenerated, isAutoIncrement bool
	isPrimary, isUnique, isForeign           bool
	// isFlag is true for the type that BOOLEAN is short for.
	isFlag bool
}

func (t table) namesOf(matches func(column) bool) (names []string) {
	for _, c := range t.columns {
		if matches(c) {
			names = append(names, c.name)
		}
	}
	return names
}

func (t table) key() []string { return t.namesOf(func(c column) bool { return c.isPrimary }) }

func joinNames(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = quoteName(name)
	}
	return strings.Join(quoted, ", ")
}

func qualified(database, table string) string { return quoteName(database) + "." + quoteName(table) }

// listObjects returns the names of a database's tables of the given types.
func listObjects(ctx context.Context, q querier, database string, types ...string) (names []string, err error) {
	found, err := queryTexts(ctx, q, "SHOW FULL TABLES FROM "+quoteName(database))
	for _, row := range found {
		if slices.Contains(types, row[1]) {
			names = append(names, row[0])
		}
	}
	return names, err
}

// listTables returns the tables that hold rows. It joins nothing, because MariaDB would open every table of the server for that.
func listTables(ctx context.Context, q querier, database string) (tables []table, err error) {
	inDatabase := " WHERE table_schema = " + quoteText(database)
	names, namesErr := listObjects(ctx, q, database, "BASE TABLE", "SYSTEM VERSIONED")
	keys, keysErr := queryTexts(ctx, q, `SELECT table_name, column_name, constraint_name, referenced_table_name, referenced_column_name
		FROM information_schema.key_column_usage`+inDatabase)
	columns, columnsErr := queryTexts(ctx, q, "SELECT table_name, column_name, data_type, column_type, extra FROM information_schema.columns"+inDatabase+" ORDER BY ordinal_position")
	if err := cmp.Or(namesErr, keysErr, columnsErr); err != nil {
		return nil, fmt.Errorf("list the tables of the database %s: %w", database, err)
	}
	type place struct{ table, column string }
	isPrimary, isUnique, isForeign := map[place]bool{}, map[place]bool{}, map[place]bool{}
	keysByTable := map[string]map[string][]string{}
	for _, name := range names {
		keysByTable[name] = map[string][]string{}
	}
	for _, row := range keys {
		if own := keysByTable[row[0]]; own != nil && row[3] == "" {
			own[row[2]] = append(own[row[2]], row[1])
		}
		if at := (place{row[0], row[1]}); row[3] != "" {
			isForeign[at], isForeign[place{row[3], row[4]}] = true, true
		} else {
			isUnique[at], isPrimary[at] = true, isPrimary[at] || row[2] == "PRIMARY"
		}
	}
	columnsByTable := map[string][]column{}
	for _, row := range columns {
		at, extra := place{row[0], row[1]}, strings.ToLower(row[4])
		columnsByTable[at.table] = append(columnsByTable[at.table], column{
			name: at.column, dataType: strings.ToLower(row[2]), isUnsigned: strings.HasSuffix(strings.TrimSuffix(row[3], " zerofill"), " unsigned"),
			isGenerated: strings.Contains(extra, " generated"), isAutoIncrement: strings.Contains(extra, "auto_increment"),
			isPrimary: isPrimary[at], isUnique: isUnique[at], isForeign: isForeign[at], isFlag: row[3] == "tinyint(1)",
		})
	}
	for _, name := range names {
		tables = append(tables, table{name, columnsByTable[name], keysByTable[name]})
	}
	return tables, nil
}

// Tables lists the target's tables. The log names no partitions.
func (d *Database) Tables(ctx context.Context) (list []database.Table, err error) {
	tables, err := listTables(ctx, d.server.admin, d.name)
	for _, t := range tables {
		if strings.HasPrefix(t.name, server.NamePrefix) {
			continue
		}
		described := database.Table{
			SQLName: spellName(t.name), RootSQLName: spellName(t.name), RootName: t.name, SQLByColumn: map[string]string{},
			Key: t.key(), Unique: t.namesOf(func(c column) bool { return c.isUnique }), Flags: t.namesOf(func(c column) bool { return c.isFlag }),
		}
		for _, c := range t.columns {
			described.SQLByColumn[c.name] = spellName(c.name)
		}
		list = append(list, described)
	}
	return list, err
}

var (
	plainNamePattern = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// reservedWordPattern matches the reserved words that people use as names.
	reservedWordPattern = lazyregexp.New(`(?i)^(add|all|before|both|by|call|case|change|check|column|condition|cursor|database|default|delayed|delete|desc|` +
		`describe|empty|exit|explain|from|function|generated|grant|groups?|index|insert|interval|keys?|lag|lead|leave|limit|lines|load|lock|long|match|` +
		`offset|option|order|out|over|partition|primary|range|rank|reads?|references|release|repeat|replace|require|return|rows?|schema|select|set|signal|` +
		`sql|stored|system|table|terminated|to|trigger|unique|update|usage|use|values|virtual|when|where|window|write)$`)
)

// spellName returns a name as a person would write it in a query.
func spellName(name string) string {
	if plainNamePattern.MatchString(name) && !reservedWordPattern.MatchString(name) {
		return name
	}
	return quoteName(name)
}

// PrimaryKeys returns the columns of each table's primary key.
func (d *Database) PrimaryKeys(ctx context.Context) (map[string][]string, error) {
	tables, err := listTables(ctx, d.server.admin, d.name)
	columnsByTable := map[string][]string{}
	for _, t := range tables {
		columnsByTable[t.name] = t.key()
	}
	return columnsByTable, err
}

// TableAndChildTables returns the table's name as the log spells it. A label has it in lower case.
func (d *Database) TableAndChildTables(ctx context.Context, name string) ([]string, error) {
	names, err := listObjects(ctx, d.server.admin, d.name, "BASE TABLE", "SYSTEM VERSIONED")
	return slices.DeleteFunc(names, func(other string) bool { return !strings.EqualFold(other, name) }), err
}

// Constraints implements [database.Database].
func (d *Database) Constraints(ctx context.Context) (list []outboxrow.Constraints, _ error) {
	tables, err := listTables(ctx, d.server.admin, d.name)
	for _, t := range tables {
		list = append(list, outboxrow.Constraints{
			SQLName: spellName(t.name), Keys: slices.Collect(maps.Values(t.columnsByKey)),
			Computed: t.namesOf(func(c column) bool { return c.isGenerated }), Counted: t.namesOf(func(c column) bool { return c.isAutoIncrement }),
		})
	}
	return list, err
}
