package hints_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
)

func findIn(names []string) hints.Migrations {
	folder := fstest.MapFS{}
	for _, name := range names {
		folder[name] = &fstest.MapFile{}
	}
	return hints.FindMigrations(folder, ".")
}

func TestMigrationsKeepTheOrderOfTheirTool(t *testing.T) {
	for _, c := range []struct{ name, applied, leftOut string }{
		{"Flyway", "0_roles.sql beforeMigrate.sql z/V1__a.sql V1_2__b.sql V1.10__c.sql a/b/c/V9__scale_down.sql V11__d.SQL R__10.sql R__9.sql afterMigrate.sql", "V12__e.java afterClean.sql U1.10__c.sql"},
		{"a baseline", "B2__all.sql V3__c.sql", "B1__old.sql V1__a.sql V2__b.sql"},
		{"pairs", "1_a_up.sql 2_b.sql 3_c.up.sql 4_create_up.sql 5/up.sql", "1_a_down.sql 2_b_rollback.sql 3_c.down.sql 4_drop_down.sql 5/down.sql"},
		{"no pairs", "1_a.sql 2_scale_down.sql 3_allow_undo/migration.sql 10_b.sql", "4_fill.go"},
	} {
		m := findIn(strings.Fields(c.applied + " README.md " + c.leftOut))
		if strings.Join(m.Files, " ") != c.applied || strings.Join(m.LeftOut, " ") != c.leftOut {
			t.Errorf("%s: applied %s, left out %s", c.name, m.Files, m.LeftOut)
		}
	}
}

func TestAnyFileThatCreatesATableIsProposed(t *testing.T) {
	f := read(t, map[string]string{"tables.sql": table, "report.sql": "SELECT 1", "ddl/2_b.sql": "", "ddl/1_a.sql": table, "ddl/notes.sql": ""})
	var got [][]string
	for _, s := range f.Schemas {
		got = append(got, s.Schema.Files)
	}
	if want := "[[tables.sql] [ddl/1_a.sql ddl/2_b.sql]]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func FuzzEachSQLFileIsAppliedOrNamed(f *testing.F) {
	f.Add("V1__a", "B1")
	f.Add("1_a_down", "1_a_up")
	f.Fuzz(func(t *testing.T, a, b string) {
		if a == b || strings.ContainsAny(a+b, "/\\") || strings.ToValidUTF8(a+"x"+b, "") != a+"x"+b || strings.HasPrefix(a+".", ".") || strings.HasPrefix(b+".", ".") {
			return
		}
		if m := findIn([]string{a + ".sql", b + ".sql"}); len(slices.Concat(m.Files, m.LeftOut)) != 2 {
			t.Errorf("got %+v", m)
		}
	})
}
