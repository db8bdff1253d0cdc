package postgres

import (
	"slices"
	"testing"
)

func testTables(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	write(t, db, `CREATE TABLE "Events" (id int PRIMARY KEY, "Kind" text, UNIQUE (id, "Kind")) PARTITION BY RANGE (id);
		CREATE TABLE later_events PARTITION OF "Events" DEFAULT`)
	tables, err := db.Tables(t.Context())
	must(t, err)
	i := slices.IndexFunc(tables, func(table Table) bool { return table.SQLName == "public.later_events" })
	if i < 0 {
		t.Fatalf("the partition is not among %+v", tables)
	}
	if got := tables[i]; got.RootSQLName != `public."Events"` || got.RootName != "Events" || got.SQLByColumn["Kind"] != `"Kind"` ||
		!slices.Equal(got.Key, []string{"id"}) || !slices.Contains(got.Unique, "Kind") {
		t.Errorf("the partition is described as %+v", got)
	}
	if keys, err := db.PrimaryKeys(t.Context()); err != nil || !slices.Equal(keys["later_events"], []string{"id"}) {
		t.Errorf("the primary keys are %v, %v", keys, err)
	}
}
