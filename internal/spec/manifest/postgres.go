package manifest

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Postgres describes the PostgreSQL server that a target needs.
type Postgres struct {
	// Settings is a map from the name of a server setting, as in postgresql.conf, to its value. It works only with
	// a server that the harness starts.
	Settings map[string]string `yaml:"settings,omitempty"`
}

// settingNamePattern matches the name of a PostgreSQL setting. An extension's settings have a prefix with a dot.
var settingNamePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*$`)

// whySettingIsReserved returns the reason why a manifest cannot change a setting, or "" if it can.
func whySettingIsReserved(name string) string {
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

func checkPostgres(p Postgres, f *problemList) {
	spellingByName := map[string]string{}
	for _, written := range slices.Sorted(maps.Keys(p.Settings)) {
		key, name := "postgres.settings."+written, strings.ToLower(written)
		switch why := whySettingIsReserved(name); {
		case !settingNamePattern.MatchString(written):
			f.add(key, "%q cannot be the name of a setting; write it as in postgresql.conf, such as statement_timeout", written)
		case name == "wal_level" && p.Settings[written] == "logical": // the harness sets the same
		case why != "":
			f.add(key, "the harness depends on this setting, because %s; leave it out", why)
		case spellingByName[name] != "":
			f.add(key, "%s is the same setting; keep one of them", spellingByName[name])
		case name == "output_plugin_libraries" && !strings.Contains(p.Settings[written], "test_decoding"):
			f.add(key, "the harness reads the commits with the plugin test_decoding; add it to the list")
		}
		spellingByName[name] = written
	}
}
