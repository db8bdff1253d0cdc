package supply

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestSchemasAsPeopleTypeThem(t *testing.T) {
	const migrations = "db/2_a.up.sql db/10_b.up.sql"
	for flags, want := range map[string]string{ // a line is one flag
		"./docs":                  "give the command that runs its migrations",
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
		in := preparedInit(t, true, map[string]string{"db/10_b.up.sql": "", "db/2_a.up.sql": "", "db/2_a.down.sql": "", "db/README": "", "docs/README": "", "seed.sql": ""})
		var err error
		for text := range strings.Lines(flags) {
			err = cmp.Or(err, in.svc.Set(service.Schema, text))
		}
		got := fmt.Sprint(in.svc.Draft.Manifest.Schema.Files, in.svc.Draft.Manifest.Schema.Run)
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
	if err := in.svc.Set(service.Setup, "seed.sql"); err != nil {
		t.Fatal(err)
	}
	if got, err := manifest.Expand(in.svc.Draft.Manifest.Setup[0].SQL, manifest.Addresses{}); err != nil || strings.TrimSpace(got) != strings.TrimSpace(sql) {
		t.Errorf("the step runs %q (%v), want %q", got, err, sql)
	}
	if err := in.svc.Set(service.Setup, "missing.sql"); err == nil {
		t.Error("a missing file is accepted")
	}
}

func TestAFolderOutsideIsReadAndItsUndoFilesAreNamed(t *testing.T) {
	in, outside := preparedInit(t, true, nil), t.TempDir()
	for _, name := range []string{"V1__a.sql", "U1__a.sql"} {
		if err := os.WriteFile(filepath.Join(outside, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	folder := "../" + filepath.Base(outside)
	if err := in.svc.Set(service.Schema, folder); err != nil {
		t.Fatal(err)
	}
	in.svc.Finish()
	text := string(in.svc.Draft.Render("outbox.yaml"))
	if !slices.Equal(in.svc.Draft.Manifest.Schema.Files, []string{folder + "/V1__a.sql"}) || !strings.Contains(text, "U1__a.sql") {
		t.Errorf("the manifest is\n%s", text)
	}
}

func TestAMissingSchemaIsToldApartFromAMissingTable(t *testing.T) {
	for answer, want := range map[string]string{`3F000 schema "sales" does not exist`: `CREATE SCHEMA "sales";`, `42P01 relation "sales" does not exist`: "needs its tables"} {
		in := preparedInit(t, true, nil)
		if err := in.svc.Set(service.Schema, "none"); err != nil {
			t.Fatal(err)
		}
		f := &watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.App}, LacksTables: true, MissingTableError: answer}
		if adapted(t, in, f); !strings.Contains(f.Failure.Fix, want) {
			t.Errorf("the fix for %s is %q, want %q", answer, f.Failure.Fix, want)
		}
	}
}
