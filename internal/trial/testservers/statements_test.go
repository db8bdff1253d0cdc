package testservers

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func TestOnlyAStatementItselfHasAnAction(t *testing.T) {
	for sql, want := range map[string][]statement{
		`DROP DATABASE IF EXISTS Shop WITH (FORCE)`:                       {{action: dropsDatabase, name: "shop", mayExist: true}},
		`/* a worker */ CREATE DATABASE "Test-1" WITH TEMPLATE = "base"`:  {{action: createsDatabase, name: "Test-1", template: "base"}},
		"-- first\ncreate schema a; CREATE TABLE a.\"Orders\" (id int)":   {{action: createsSchema, name: "a"}, {action: createsObject, name: "Orders"}},
		`CREATE TABLE IF NOT EXISTS orders (); CREATE TEMP TABLE t ()`:    nil,
		`INSERT INTO public.outbox VALUES ('; DROP DATABASE shop')`:       nil,
		`SELECT 'DROP DATABASE shop'; DROP TYPE IF EXISTS status CASCADE`: {{action: dropsObject, name: "status", mayExist: true}},
	} {
		if got := statementsIn(sql, databases.PostgresDialect); !slices.Equal(got, want) {
			t.Errorf("%s: got %+v, want %+v", sql, got, want)
		}
	}
	want := []statement{{action: createsDatabase, name: "Shop", mayExist: true}, {action: usesDatabase, name: "Shop"}}
	if got := statementsIn("CREATE SCHEMA /*!32312 IF NOT EXISTS*/ `Shop`; use Shop", databases.MySQLDialect); !slices.Equal(got, want) {
		t.Errorf("MySQL: got %+v, want %+v", got, want)
	}
}
