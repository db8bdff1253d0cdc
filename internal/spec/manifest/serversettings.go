package manifest

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// HasSettingAnyway reports whether each server of the harness has this value.
func HasSettingAnyway(dialect databases.Dialect, name, value string) bool {
	own := map[string]string{"wal_level": "logical"}
	if dialect == databases.MySQLDialect {
		own = map[string]string{"binlog_format": "row", "binlog_row_image": "full", "binlog_row_metadata": "full"}
	}
	return own[name] != "" && strings.EqualFold(value, own[name])
}

// WhySettingIsReserved returns the reason why a manifest cannot change a setting, or "" if it can.
func WhySettingIsReserved(dialect databases.Dialect, name string) string {
	if dialect == databases.MySQLDialect {
		return whyMySQLSettingIsReserved(name)
	}
	return whyPostgresSettingIsReserved(name)
}

// UnappliedSystemSettings returns the settings that the schema files change for the whole server, and that a run does not get in
// another way.
func UnappliedSystemSettings(t Target) (names []string) {
	for _, sql := range t.SchemaSQL {
		names = append(names, sqlfile.SystemSettings(sql, databases.Of(t.Database.Kind).Dialect)...)
	}
	_, settings := DatabaseSettings(t.Manifest)
	applied := append(slices.Collect(maps.Keys(settings)), "wal_level")
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool {
		return slices.ContainsFunc(applied, func(other string) bool { return strings.EqualFold(name, other) })
	})
}

// NotReproduced returns a phrase for each thing that the target's files say of its database, and that a server of this version lacks
// in the trials. The version may be empty.
func NotReproduced(t Target, version string) (phrases []string) {
	d := databases.Of(t.Database.Kind)
	if wanted := t.Database.Version; wanted != "" && version != "" && !databases.IsOfSeries(version, wanted) {
		phrases = append(phrases, d.DisplayName+" "+wanted+", because the trials run on "+strings.Fields(version)[0])
	}
	namesByReason := map[string][]string{}
	_, settings := DatabaseSettings(t.Manifest)
	for _, name := range slices.Sorted(maps.Keys(t.Database.NotReproduced)) {
		if _, isSet := settings[name]; !isSet {
			reason := t.Database.NotReproduced[name]
			namesByReason[reason] = append(namesByReason[reason], name)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(namesByReason)) {
		phrases = append(phrases, strings.TrimSuffix(strings.Join(namesByReason[reason], ", ")+" ("+reason+")", " ()"))
	}
	if names := UnappliedSystemSettings(t); len(names) > 0 {
		phrases = append(phrases, strings.Join(names, ", ")+" (a schema file sets that for the whole server, so write it into database.settings)")
	}
	if d.Dialect == databases.MySQLDialect && slices.ContainsFunc(t.SchemaSQL, sqlfile.LimitsMySQLAccount) {
		phrases = append(phrases, "the grants of the schema files, because each login to "+d.DisplayName+" has all rights")
	}
	return phrases
}
