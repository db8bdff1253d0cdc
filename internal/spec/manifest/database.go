package manifest

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// DatabaseServer describes the database server that a target needs.
type DatabaseServer struct {
	// Kind is postgres, mysql or mariadb. The default is postgres.
	Kind string `yaml:"kind,omitempty"`
	// Settings is a map from the name of a server setting to its value. It works only with a server that the harness starts.
	Settings map[string]string `yaml:"settings,omitempty"`
	// Version is the series of the owner's server, such as 16 or 8.0. The trials use it if it is installed.
	Version string `json:",omitempty" yaml:"version,omitempty"`
	// Superuser is a login that has all rights, whatever the schema says of its role.
	Superuser string `json:",omitempty" yaml:"superuser,omitempty"`
	// NotReproduced is a map from something that the owner's server has to the reason why the trials lack it. Only reports use it.
	NotReproduced map[string]string `json:",omitempty" yaml:"not-reproduced,omitempty"`
}

// DatabaseSettings returns the settings of the database server, and the key that holds them.
func DatabaseSettings(m Manifest) (key string, settings map[string]string) {
	if len(m.Postgres.Settings) > 0 {
		return "postgres.settings", m.Postgres.Settings
	}
	return "database.settings", m.Database.Settings
}

// OnDatabase returns the target as it runs on the given kind of database, in place of its own.
func OnDatabase(t Target, kind databases.Kind) Target {
	if t.MySQLSchemaSQL != nil && databases.Of(kind).Dialect == databases.MySQLDialect {
		t.SchemaSQL = t.MySQLSchemaSQL
	}
	if kind != databases.Of(t.Database.Kind).Kind {
		t.Database.Version = ""
	}
	t.Database.Kind = string(kind)
	return t
}

// Postgres describes the PostgreSQL server that a target needs.
type Postgres struct {
	// Settings is a map from the name of a server setting, as in postgresql.conf, to its value. It works only with
	// a server that the harness starts.
	Settings map[string]string `yaml:"settings,omitempty"`
}

var versionPattern = lazyregexp.New(`^\d+(\.\d+)*$`)

// settingNamePattern matches the name of a setting. An extension's settings have a prefix with a dot.
var settingNamePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*$`)

// whyMySQLSettingIsReserved returns the reason why a manifest cannot change a setting, or "" if it can.
func whyMySQLSettingIsReserved(name string) string {
	switch {
	case slices.Contains([]string{"bind_address", "port", "socket", "skip_networking", "require_secure_transport", "tls_version", "mysqlx"}, name), strings.HasPrefix(name, "ssl"):
		return "its proxies must reach the server and read the traffic"
	case slices.Contains([]string{"datadir", "tmpdir", "pid_file", "init_file", "log_error", "secure_file_priv", "innodb_page_size", "innodb_data_file_path"}, name):
		return "it creates and removes the server's files itself"
	case slices.Contains([]string{"log_bin", "binlog_format", "binlog_row_image", "binlog_row_metadata", "binlog_row_value_options"}, name), strings.HasPrefix(name, "rpl_semi_sync"):
		return "it reads the commits from the binary log"
	case name == "innodb_flush_log_at_trx_commit":
		return "a crash of the server must lose no commit"
	case name == "read_only", name == "super_read_only":
		return "it creates a database for each trial"
	}
	return ""
}

// whyPostgresSettingIsReserved is like [whyMySQLSettingIsReserved].
func whyPostgresSettingIsReserved(name string) string {
	switch name {
	case "listen_addresses", "port", "unix_socket_directories", "ssl":
		return "its proxies must reach the server and read the traffic"
	case "data_directory", "config_file", "hba_file", "ident_file", "external_pid_file", "dynamic_shared_memory_type":
		return "it creates and removes the server's files itself"
	case "lc_messages", "log_destination", "logging_collector":
		return "it reads the server's messages"
	case "wal_level":
		return "it reads the commits by logical decoding"
	case "track_activities":
		return "it watches the open transactions"
	case "default_transaction_read_only":
		return "it creates a database for each trial"
	}
	return ""
}

func checkDatabase(m Manifest, f *problemList) {
	d := databases.Of(m.Database.Kind)
	settingsKey, settings := DatabaseSettings(m)
	switch {
	case m.Database.Kind != "" && m.Database.Kind != string(d.Kind):
		f.add("database", "there is no database %q; %s", m.Database.Kind, yamlfile.SuggestName(m.Database.Kind, databases.Kinds()))
		return
	case len(m.Postgres.Settings) > 0 && (d.Kind != databases.Postgres || len(m.Database.Settings) > 0):
		f.add("postgres", "this key is only for PostgreSQL, in a manifest without database.settings; write the settings of %s there", d.DisplayName)
		return
	}
	for _, claim := range []string{"position-never-passes-delivery", "wal-is-bounded"} {
		if !d.HasSlots && slices.Contains(m.Claims, claim) {
			f.add("claims", "%s is about replication slots, and %s has none; leave the claim out", claim, d.DisplayName)
		}
	}
	if version := m.Database.Version; version != "" && !versionPattern.MatchString(version) {
		f.add("database.version", "%q is no version; write its first numbers, such as '16' or '8.0'", version)
	}
	example := "as in postgresql.conf, such as statement_timeout"
	if d.Dialect == databases.MySQLDialect {
		example = "as SHOW VARIABLES does, such as sql_mode"
	}
	spellingByName := map[string]string{}
	for _, written := range slices.Sorted(maps.Keys(settings)) {
		key, name := settingsKey+"."+written, strings.ToLower(written)
		switch why := WhySettingIsReserved(d.Dialect, name); {
		case !settingNamePattern.MatchString(written):
			f.add(key, "%q cannot be the name of a setting; write it %s", written, example)
		case HasSettingAnyway(d.Dialect, name, settings[written]):
		case why != "":
			f.add(key, "the harness depends on this setting, because %s; leave it out", why)
		case spellingByName[name] != "":
			f.add(key, "%s is the same setting; keep one of them", spellingByName[name])
		case name == "output_plugin_libraries" && !strings.Contains(settings[written], "test_decoding"):
			f.add(key, "the harness reads the commits with the plugin test_decoding; add it to the list")
		}
		spellingByName[name] = written
	}
}
