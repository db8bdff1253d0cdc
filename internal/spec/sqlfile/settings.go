package sqlfile

import (
	"cmp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	// databaseSettingPattern has the database, the whole SET or RESET, and the setting's name as its groups.
	databaseSettingPattern = lazyregexp.New(`(?is)^alter\s+database\s+("[^"]+"|\S+)\s+((?:re)?set\s+("[^"]+"|[\w.]+).*)`)
	createdDatabasePattern = lazyregexp.New(`(?i)^create database ("[^"]+"|\S+)`)
	alterSystemPattern     = lazyregexp.New(`(?i)^alter system set ?"?([\w.]+)`)
	mysqlGlobalPattern     = lazyregexp.New(`(?im)^\s*set\s+(?:(?:global|persist)\s+|@@(?:global|persist)\.)(\w+)`)
	mysqlGrantPattern      = lazyregexp.New(`(?im)^\s*grant\s+(select|insert|update|delete)\b`)
)

// databaseSetting returns the statement for an ALTER DATABASE that sets something in the file's own database.
func (f *file) databaseSetting(p piece) (_ Statement, ok bool) {
	if match := createdDatabasePattern.FindStringSubmatch(p.text); match != nil && !isMaintenanceDatabase(unquoted(match[1])) {
		f.firstCreated = cmp.Or(f.firstCreated, unquoted(match[1]))
	}
	match := databaseSettingPattern.FindStringSubmatch(f.sql[p.start:p.end])
	if match == nil {
		return Statement{}, false
	}
	database, name := unquoted(match[1]), strings.ToLower(unquoted(match[3]))
	isOfOther := database != cmp.Or(f.database, f.firstCreated, database) || f.isClusterDump && isMaintenanceDatabase(database)
	sql := withBlank(match[0], []int{0, 0, 0, len(match[0]) - len(match[2])})
	return Statement{Kind: DatabaseSetting, SQL: sql, Names: []string{name}}, !isOfOther && name != "tablespace"
}

func isMaintenanceDatabase(name string) bool { return name == "postgres" || name == "template1" }

// SystemSettings returns the names of the settings that a file changes for the whole server, which no trial does.
func SystemSettings(sql string, dialect databases.Dialect) (names []string) {
	if dialect == databases.MySQLDialect {
		for _, match := range mysqlGlobalPattern.FindAllStringSubmatch(sql, -1) {
			if name := strings.ToLower(match[1]); name != "gtid_purged" { // that is a position, and no setting
				names = append(names, name)
			}
		}
		return names
	}
	for _, p := range upPieces(sql) {
		if match := alterSystemPattern.FindStringSubmatch(p.text); match != nil {
			names = append(names, strings.ToLower(match[1]))
		}
	}
	return names
}

// LimitsMySQLAccount reports whether a file gives an account only some rights, which [ReadMySQL] leaves out.
func LimitsMySQLAccount(sql string) bool { return mysqlGrantPattern.MatchString(sql) }
