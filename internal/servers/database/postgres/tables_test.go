package postgres

import (
	"errors"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

func testTables(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	write(t, db, `CREATE TABLE "Events" (id int PRIMARY KEY, "Kind" text, UNIQUE (id, "Kind")) PARTITION BY RANGE (id);
		CREATE TABLE later_events PARTITION OF "Events" DEFAULT`)
	tables, err := db.Tables(t.Context())
	must(t, err)
	i := slices.IndexFunc(tables, func(table database.Table) bool { return table.SQLName == "public.later_events" })
	if i < 0 {
		t.Fatalf("the partition is not among %+v", tables)
	}
	if got := tables[i]; got.RootSQLName != `public."Events"` || got.RootName != "Events" || got.SQLByColumn["Kind"] != `"Kind"` ||
		!slices.Equal(got.Key, []string{"id"}) || !slices.Contains(got.Unique, "Kind") {
		t.Errorf("the partition is described as %+v", got)
	}
	write(t, db, `CREATE TABLE members (email varchar(80), state text, profile jsonb);
		CREATE UNIQUE INDEX ON members (lower(email), (profile->>'site')) WHERE state = 'active'`)
	tables, err = db.Tables(t.Context())
	must(t, err)
	if !slices.ContainsFunc(tables, func(table database.Table) bool { return slices.Equal(table.Unique, []string{"email"}) }) {
		t.Errorf("the text in a unique expression is not the only unique column of any of %+v", tables)
	}
	if keys, err := db.PrimaryKeys(t.Context()); err != nil || !slices.Equal(keys["later_events"], []string{"id"}) {
		t.Errorf("the primary keys are %v, %v", keys, err)
	}
}

func TestARejectedStatementHasItsPlaceAndItsHint(t *testing.T) {
	got := problemOfRejectedSQL(&pgconn.PgError{Message: "no such thing", Code: "42704", Position: 10, Hint: "try another"}, 5)
	if got.Position != 15 || got.What != "no such thing (SQLSTATE 42704): try another" {
		t.Errorf("got %+v", got)
	}
	if got := problemOfRejectedSQL(errors.New("broken pipe"), 5); got.Position != 0 || got.What != "broken pipe" {
		t.Errorf("without an answer of the server: %+v", got)
	}
}
