package sqlfile

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// cases has files with what is sent for them. A bar separates two statements, and a < stands before the rows of a COPY.
var cases = []struct{ name, file, want string }{
	{"plain", "CREATE TABLE a (owner text); GRANT ALL ON a TO PUBLIC;; ALTER TABLE a OWNER TO Me; ALTER TABLE a RENAME owner TO boss",
		"CREATE TABLE a (owner text);|GRANT ALL ON a TO PUBLIC;|ALTER TABLE a OWNER TO Me;|ALTER TABLE a RENAME owner TO boss"},
	{"renamed column", "ALTER TABLE a RENAME COLUMN owner TO boss;", "ALTER TABLE a RENAME COLUMN owner TO boss;"},
	{"quotes", "SELECT '\\c a;', E'\\'; \\i', $f$\n-- +goose Down\n; DROP DATABASE b; $f$, a$b$ /* /* */ \\x */; SELECT 2",
		"SELECT '\\c a;', E'\\'; \\i', $f$ -- +goose Down ; DROP DATABASE b; $f$, a$b$ /* /* */ \\x */;|SELECT 2"},
	{"goose", "-- +goose Up\nCREATE TABLE a ();\n-- +goose Down\nDROP TABLE a;", "CREATE TABLE a ();"},
	{"dbmate", "-- migrate:up\r\nCREATE TABLE a ()\r\n-- migrate:down\r\nDROP TABLE a", "CREATE TABLE a ()"},
	{"node-pg-migrate", "-- Up Migration\nSELECT 1;\n-- Down Migration\nDROP TABLE a;", "SELECT 1;"},
	{"a remark on Down sections", "-- down migration is in another file\nSELECT 1;", "SELECT 1;"},
	{"sql-migrate", "-- +migrate Down\nDROP TABLE ä;\n-- +migrate Up notransaction\nSELECT 1;", "SELECT 1;"},
	{"tern", "SELECT 1\n---- create above / drop below ----\nDROP TABLE a;", "SELECT 1"},
	{"another ruler", "SELECT 1;\n---- tables above ----\nDROP TABLE a;", "SELECT 1;|DROP TABLE a;"},
	{"a rule", "CREATE RULE r AS ON INSERT TO a DO (NOTIFY x; NOTIFY y); SELECT 2", "CREATE RULE r AS ON INSERT TO a DO (NOTIFY x; NOTIFY y);|SELECT 2"},
	{"a function's body", "CREATE PROCEDURE p() BEGIN ATOMIC SELECT CASE WHEN a.end THEN 1 END AS case; SELECT 2; END; SELECT 3",
		"CREATE PROCEDURE p() BEGIN ATOMIC SELECT CASE WHEN a.end THEN 1 END AS case; SELECT 2; END;|SELECT 3"},
	{"a transaction", "BEGIN; SELECT 1; END;", "BEGIN;|SELECT 1;|END;"},
	{"rows", "COPY a (b) FROM stdin;\nit's;\n\\N\n\\.\r\nSELECT 1;", "COPY a (b) FROM stdin;<it's;\n\\N\n|SELECT 1;"},
	{"the server", `ALTER /* all */ SYSTEM SET fsync = on; DROP DATABASE"a"; CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p; ALTER TABLE system ADD b int`, "ALTER TABLE system ADD b int"},
	{"a foreign server", "CREATE SERVER a FOREIGN DATA WRAPPER b; CREATE USER MAPPING FOR PUBLIC SERVER a;", "CREATE SERVER a FOREIGN DATA WRAPPER b;"},
	{"a newer pg_dump", "SET transaction_timeout = 0; SET lock_timeout = 0;", "SET lock_timeout = 0;"},
	{"a role in a database", `ALTER ROLE me IN DATABASE "ä b" SET search_path = a`, "ALTER ROLE me SET search_path = a"},
	{"pg_dump", "\\restrict k\nCREATE DATABASE shop; ALTER DATABASE shop OWNER TO me;\n\\connect shop\nSELECT 1; ALTER FUNCTION f(a int, b int) OWNER TO shop;" +
		"GRANT ALL ON a TO me, shop WITH GRANT OPTION; ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT ALL ON TABLES TO me;\n\\unrestrict k", "SELECT 1;"},
	{"settings of databases", "CREATE DATABASE a; ALTER DATABASE a SET jit = off; ALTER DATABASE b SET jit = on; ALTER DATABASE a SET TABLESPACE t;", "SET jit = off;"},
	{"a name in quotes", "\\connect -reuse-previous=on \"dbname='a-b'\"\nALTER DATABASE \"a-b\" RESET jit; ALTER DATABASE c RESET ALL;", "RESET jit;"},
	{"the roles of a dump", "--\n-- PostgreSQL database dump\nDROP ROLE a; CREATE ROLE a; GRANT a TO me WITH INHERIT TRUE GRANTED BY x;" +
		`GRANT SELECT,MAINTAIN ON TABLE t TO "b c"; CREATE POLICY p ON t TO a, d USING (true); ALTER SCHEMA s OWNER TO pg_later;`,
		`CREATE ROLE a;|need me|GRANT a TO me ;|need b c|GRANT SELECT ON TABLE t TO "b c";|need d|CREATE POLICY p ON t TO a, d USING (true);`},
	{"init script", "SELECT 'CREATE DATABASE shop' WHERE true\\gexec\nGRANT ALL PRIVILEGES ON DATABASE shop TO me;\n\\c shop;\nCREATE USER shop; GRANT ALL ON a TO shop;",
		"CREATE USER shop;|GRANT ALL ON a TO shop;"},
}

func TestRead(t *testing.T) {
	for _, c := range cases {
		statements, problem := Read(c.file, Server{Roles: []string{"me"}, IsManaged: true})
		var texts []string
		for _, s := range statements {
			text := strings.Join(strings.Fields(s.SQL), " ")
			if s.Kind == CopyFromStdin {
				text += "<" + s.Rows
			} else if s.Kind == NeedsRole {
				text = "need " + s.Names[0]
			}
			texts = append(texts, text)
		}
		if got := strings.Join(texts, "|"); got != c.want || problem != nil {
			t.Errorf("%s: got %q, want %q; the problem is %+v", c.name, got, c.want, problem)
		}
	}
}

func TestSystemSettings(t *testing.T) {
	got := SystemSettings("alter system set Work_Mem='1MB'; SET jit = off;\n-- +goose Down\nALTER SYSTEM SET fsync = on", databases.PostgresDialect)
	if len(got) != 1 || got[0] != "work_mem" {
		t.Errorf("got %q, want only work_mem", got)
	}
}

func TestProblems(t *testing.T) {
	for file, want := range map[string]string{
		"#!/bin/sh\npsql":                      "schema.run",
		"\\c a\n\\c b":                         "second database",
		"\\i other.sql":                        "list that file",
		"\\set name 1":                         "ON_ERROR_STOP=1",
		"SELECT 'DROP TABLE a' \\gexec":        `\gexec works only in psql`,
		"CREATE TABLESPACE t LOCATION '/t'":    "--no-tablespaces",
		"ALTER USER a IN DATABASE b RESET ALL": "your own server",
	} {
		if _, problem := Read(file, Server{}); problem == nil || !strings.Contains(problem.What+problem.Fix, want) {
			t.Errorf("%q: got %+v, want %q", file, problem, want)
		}
	}
}

// Each character of a statement is a space, or the character that the file has at that position.
func FuzzRead(f *testing.F) {
	for _, c := range cases {
		f.Add(c.file)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		statements, _ := Read(sql, Server{IsManaged: true})
		if !utf8.ValidString(sql) {
			return
		}
		file := []rune(sql)
		for _, p := range statements {
			for i, r := range []rune(p.SQL) {
				if at := p.Offset + i; at >= len(file) || r != ' ' && r != file[at] {
					t.Fatalf("%+v differs from the file at %d", p, at)
				}
			}
		}
	})
}
