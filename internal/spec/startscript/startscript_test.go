package startscript

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const usualScript = "#!/bin/sh\r\nset -e\r\npsql -v ON_ERROR_STOP=1 --username \"$POSTGRES_USER\" --dbname \"$POSTGRES_DB\" <<-EOSQL\r\n\tCREATE ROLE $APP PASSWORD '${WORD:-x}';\r\nEOSQL\r\n"

func sqlByScript() map[string]string {
	return map[string]string{
		usualScript: `\connect postgres CREATE ROLE shop PASSWORD 'x'; ;`,
		"psql -v who=\"$APP\" --set \"word=it's\" <<'E'\nCREATE ROLE :\"who\" PASSWORD :'word'; SELECT 1::who, :other\nE": `CREATE ROLE "shop" PASSWORD 'it''s'; SELECT 1::who, :other ;`,
		`make() { psql -U postgres -c "CREATE ROLE $1" >/dev/null; }; for r in a b; do make $r; done; createdb x`:         "CREATE ROLE a ; CREATE ROLE b ;",
		`psql -tAc "SELECT 1" | grep -q 1 || echo "CREATE ROLE a" | psql shop`:                                            `SELECT 1 ; \connect shop CREATE ROLE a ;`,
		"cat <<E | psql\nSELECT 2\nE": "SELECT 2 ;",
	}
}

func TestAScriptGivesItsSQL(t *testing.T) {
	for script, want := range sqlByScript() {
		sql, err := SQL(script, map[string]string{"APP": "shop"})
		if got := strings.Join(strings.Fields(sql), " "); got != want || err != nil {
			t.Errorf("%s\ngives %q (%v)\nwant  %q", script, got, err, want)
		}
	}
	if got := Variables(usualScript); !slices.Equal(got, []string{"POSTGRES_USER", "POSTGRES_DB", "APP", "WORD"}) {
		t.Errorf("the variables are %q", got)
	}
}

func TestAScriptThatDoesMoreIsRefusedAndChangesNothing(t *testing.T) {
	file := filepath.Join(t.TempDir(), "made")
	for script, want := range map[string]string{
		"touch $FILE || true": "it runs touch", "echo >$FILE": "it opens", "x=$(touch $FILE); psql -c 1": "it runs touch", "psql -f roles.sql": "the file roles.sql",
		"while true; do :; done": "line 1 has a loop", "f() { f; }; f": "too long", ". ./lib.sh": "it runs .", "psql --csv": "unknown flag", "if": "must be followed",
	} {
		if _, err := SQL(script, map[string]string{"FILE": file}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", script, err, want)
		}
	}
	if _, err := os.Stat(file); !os.IsNotExist(err) {
		t.Errorf("a script has made a file: %v", err)
	}
}

func FuzzSQL(f *testing.F) {
	for script := range sqlByScript() {
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script string) {
		if sql, err := SQL(script, nil); err == nil && sql != "" && !strings.HasSuffix(sql, ";\n") {
			t.Errorf("%q gives an open statement: %q", script, sql)
		}
	})
}
