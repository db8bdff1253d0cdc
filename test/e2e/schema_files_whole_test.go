//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestFilesComeBeforeTheSchemaOfTheApp(t *testing.T) {
	target := variation(t, "app-makes-its-schema")
	target.SchemaSQL, target.Schema = []string{"CREATE TABLE before AS SELECT WHERE to_regclass('orders') IS NULL"}, targets.Schema{ByApp: true}
	target.Committed = startedTwice + ` AND (SELECT count(*) FROM before) = 1`
	target.App.Ready = targets.Ready{Log: "^the tables are there$"}
	wantPass(t, borrowSession(t), target, oneOrder)
}

func TestAFileMayNeedOneTransactionOrSeveral(t *testing.T) {
	s, target := borrowSession(t), cloneTarget(reference(t))
	const (
		forMigrationTool = `CREATE SCHEMA aside; SET LOCAL search_path = aside; LOCK public.orders;
			CREATE TABLE parts (id serial PRIMARY KEY, whole int REFERENCES parts INITIALLY DEFERRED);
			INSERT INTO parts (whole) VALUES (2); INSERT INTO parts (whole) VALUES (1); CREATE TYPE public.mood AS ENUM ('calm');`
		forPsql = `ALTER SYSTEM SET work_mem = '77MB'; SET transaction_timeout = 0; CREATE ROLE file_clerk; CREATE ROLE file_clerk;
			INSERT INTO aside.parts (whole) VALUES (1); CREATE INDEX ON aside.parts (whole);
			ALTER TYPE mood ADD VALUE 'glad'; CREATE TABLE notes (body text, mood mood DEFAULT 'glad');
			BEGIN; DROP TABLE orders; ROLLBACK; DO $$ BEGIN COMMIT; END $$;
			COPY notes (body) FROM stdin;` + "\nit's; here\n\\.\nSELECT pg_create_logical_replication_slot('from_file', 'pgoutput');"
	)
	target.SchemaSQL = append(target.SchemaSQL, forMigrationTool, forPsql)
	target.Committed += ` WHERE (SELECT max(id) FROM aside.parts) = 3 AND (SELECT body FROM notes) = 'it''s; here'
		AND EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'from_file' AND database = current_database())
		AND NOT EXISTS (SELECT FROM pg_file_settings WHERE name = 'work_mem')`
	for _, v := range runTrials(t, s, target, parseScenario(t, oneOrder), 2) {
		wantViolated(t, v, nil)
	}

	for sql, want := range map[string]string{
		"BEGIN; CREATE TABLE a ();":               "leaves a transaction open",
		"BEGIN;\nVACUUM; COMMIT;":                 ":2:1) cannot be applied: VACUUM cannot run inside",
		"CREATE TABLE a ();\nSET serach_path = a": ":2:1) cannot be applied: unrecognized",
		"CREATE TABLE missing.a ()":               "CREATE SCHEMA",
	} {
		target.SchemaSQL = []string{sql}
		_, err := newRun(t, s, target.WithDefaults())
		wantTargetError(t, err, want)
	}
}
