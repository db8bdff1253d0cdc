package manifest

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyTheSystemSettingsThatARunLacksAreNamed(t *testing.T) {
	target := Target{SchemaSQL: []string{"ALTER SYSTEM SET wal_level = logical; ALTER SYSTEM SET jit = off", "ALTER SYSTEM SET timezone = 'CET'"}}
	target.Postgres.Settings = map[string]string{"TimeZone": "CET"}
	if got := UnappliedSystemSettings(target); !slices.Equal(got, []string{"jit"}) {
		t.Errorf("got %q, want only jit", got)
	}
}

func TestWhatTheTrialsLackIsNamed(t *testing.T) {
	leftOut := map[string]string{"jit": "why", "fsync": "why"}
	for _, c := range []struct {
		database          DatabaseServer
		sql, actual, want string
	}{
		{DatabaseServer{Version: "16"}, "", "16.4 (Debian)", ""},
		{DatabaseServer{Version: "16"}, "", "15.4 (Debian)", "PostgreSQL 16, because the trials run on 15.4"},
		{DatabaseServer{Kind: "mariadb", Version: "10.1"}, "", "10.11.6", "MariaDB 10.1, because the trials run on 10.11.6"},
		{DatabaseServer{NotReproduced: leftOut}, "", "", "fsync, jit (why)"},
		{DatabaseServer{NotReproduced: leftOut, Settings: map[string]string{"jit": "on"}}, "", "", "fsync (why)"},
		{DatabaseServer{Kind: "mysql"}, "GRANT ALL ON shop.* TO a;\nSET @@GLOBAL.GTID_PURGED = '';", "", ""},
		{DatabaseServer{Kind: "mysql"}, "GRANT SELECT ON shop.* TO a;", "", "the grants of the schema files, because each login to MySQL has all rights"},
		{DatabaseServer{Kind: "mysql"}, "SET GLOBAL sql_mode = '';", "", "sql_mode (a schema file sets that for the whole server, so write it into database.settings)"},
	} {
		target := Target{Manifest: Manifest{Database: c.database}, SchemaSQL: []string{c.sql}}
		if got := strings.Join(NotReproduced(target, c.actual), "|"); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
