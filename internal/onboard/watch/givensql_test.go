package watch

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestSchemasAsPeopleTypeThem(t *testing.T) {
	const migrations = "db/2_a.up.sql db/10_b.up.sql"
	for flags, want := range map[string]string{ // a line is one flag
		"db":                      "[" + migrations + "] []",
		"./db/":                   "[" + migrations + "] []",
		"db/*.sql,seed.sql":       "[" + migrations + " seed.sql] []",
		"db/*.sql\n'my seed.sql'": "[" + migrations + " my seed.sql] []",
		"seed.sql\nmake migrate":  "[seed.sql] [make migrate]",
		"psql -f seed.sql":        "[] [psql -f seed.sql]",
		"db upgrade":              "[] [db upgrade]",
		"source env && make":      "[] [bash -c source env && make]",
		"sql/*.sql":               "no SQL file in the service's folder matches sql/*.sql",
		"make migrate\nseed.sql":  "load rows with --setup",
	} {
		in := preparedInit(t, true, map[string]string{"db/10_b.up.sql": "", "db/2_a.up.sql": "", "db/2_a.down.sql": "", "db/README": "", "seed.sql": ""})
		var err error
		for text := range strings.Lines(flags) {
			err = cmp.Or(err, in.Set(Schema, text))
		}
		got := fmt.Sprint(in.Draft.Manifest.Schema.Files, in.Draft.Manifest.Schema.Run)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, want) {
			t.Errorf("--schema %q gives %s, want %s", flags, got, want)
		}
	}
}

func TestASeedFileBecomesASetupStepWithItsOwnText(t *testing.T) {
	const sql = "INSERT INTO grids VALUES ('{{1,2},{3,4}}');\r\n"
	in := preparedInit(t, true, map[string]string{"seed.sql": "\ufeff" + sql})
	if err := in.Set(Setup, "seed.sql"); err != nil {
		t.Fatal(err)
	}
	if got, err := manifest.Expand(in.Draft.Manifest.Setup[0].SQL, manifest.Addresses{}); err != nil || strings.TrimSpace(got) != strings.TrimSpace(sql) {
		t.Errorf("the step runs %q (%v), want %q", got, err, sql)
	}
	if err := in.Set(Setup, "missing.sql"); err == nil {
		t.Error("a missing file is accepted")
	}
}
