package sqlfile

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// cases has files with what is sent for them. A bar separates two parts, and "same" means the whole file.
var cases = []struct{ name, file, want string }{
	{"plain", "CREATE TABLE a (owner text); GRANT ALL ON a TO PUBLIC; ALTER TABLE a OWNER TO Me; ALTER TABLE a RENAME owner TO boss", "same"},
	{"renamed column", "ALTER TABLE a RENAME COLUMN owner TO boss;", "same"},
	{"quotes", "SELECT '\\c a;', E'\\'; \\i', $f$\n-- +goose Down\n; DROP DATABASE b; $f$, a$b$ /* /* */ \\x */; SELECT 2", "same"},
	{"goose", "-- +goose Up\nCREATE TABLE a ();\n-- +goose Down\nDROP TABLE a;", "-- +goose Up CREATE TABLE a (); -- +goose Down"},
	{"dbmate", "-- migrate:up\r\nCREATE TABLE a ()\r\n-- migrate:down\r\nDROP TABLE a", "-- migrate:up CREATE TABLE a () -- migrate:down"},
	{"node-pg-migrate", "-- Up Migration\nSELECT 1;\n-- Down Migration\nDROP TABLE a;", "-- Up Migration SELECT 1; -- Down Migration"},
	{"a remark on Down sections", "-- down migration is in another file\nSELECT 1;", "same"},
	{"sql-migrate", "-- +migrate Down\nDROP TABLE ä;\n-- +migrate Up notransaction\nSELECT 1;", "-- +migrate Down -- +migrate Up notransaction SELECT 1;"},
	{"concurrently", "SELECT 1; CREATE INDEX CONCURRENTLY i ON a (b); SELECT 2;", "SELECT 1;|CREATE INDEX CONCURRENTLY i ON a (b);|SELECT 2;"},
	{"pg_dump", "\\restrict k\nCREATE DATABASE shop; ALTER DATABASE shop OWNER TO me;\n\\connect shop\nSELECT 1; ALTER FUNCTION f(a int, b int) OWNER TO shop;" +
		"GRANT ALL ON a TO me, shop WITH GRANT OPTION; ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT ALL ON TABLES TO me;\n\\unrestrict k", "SELECT 1;"},
	{"init script", "SELECT 'CREATE DATABASE shop' WHERE true\\gexec\nGRANT ALL PRIVILEGES ON DATABASE shop TO me;\n\\c shop;\nCREATE USER shop; GRANT ALL ON a TO shop;",
		"CREATE USER shop; GRANT ALL ON a TO shop;"},
}

func TestParts(t *testing.T) {
	for _, c := range cases {
		parts, problem := Parts(c.file, []string{"me"})
		var texts []string
		for _, p := range parts {
			texts = append(texts, strings.Join(strings.Fields(p.SQL), " "))
		}
		got := strings.Join(texts, "|")
		if len(parts) == 1 && parts[0].SQL == c.file {
			got = "same"
		}
		if got != c.want || problem != nil {
			t.Errorf("%s: got %q, want %q; the problem is %+v", c.name, got, c.want, problem)
		}
	}
}

func TestProblems(t *testing.T) {
	for file, want := range map[string]string{
		"#!/bin/sh\npsql":                        "schema.run",
		"\\c a\n\\c b":                           "second database",
		"\\i other.sql":                          "list that file",
		"\\set name 1":                           "ON_ERROR_STOP=1",
		"SELECT 'DROP TABLE a' \\gexec":          `\gexec works only in psql`,
		"COPY a (b) FROM stdin;\nit's\n\\.":      "--inserts",
		"ALTER DATABASE a SET timezone TO 'UTC'": "postgres.settings",
	} {
		if _, problem := Parts(file, nil); problem == nil || !strings.Contains(problem.What+problem.Fix, want) {
			t.Errorf("%q: got %+v, want %q", file, problem, want)
		}
	}
}

// Each character of a part is a space, or the character that the file has at that position.
func FuzzParts(f *testing.F) {
	for _, c := range cases {
		f.Add(c.file)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		parts, _ := Parts(sql, nil)
		if !utf8.ValidString(sql) {
			return
		}
		file := []rune(sql)
		for _, p := range parts {
			for i, r := range []rune(p.SQL) {
				if at := p.Offset + i; at >= len(file) || r != ' ' && r != file[at] {
					t.Fatalf("%+v differs from the file at %d", p, at)
				}
			}
		}
	})
}
