//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The server's log shows which request committed an order, however the app commits. An overlap holds that request,
// so a relay that remembers the last id loses the late order.
func TestOrdersOverlapHoweverTheyAreCommitted(t *testing.T) {
	const writes = `
		INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid()::text, json_build_object('order', ref));
		INSERT INTO orders (ref, customer) VALUES (ref, customer)`
	s := borrowSession(t)
	scenario := parseScenario(t, "workload:\n  - place: {order: before}\n  - overlap: [{order: late}, {order: early}]\n")
	for _, c := range []struct {
		name, schema string
		sql          []string
	}{
		{
			"by a function behind another", `CREATE FUNCTION place(ref text, customer text) RETURNS void LANGUAGE sql AS $$` + writes + `$$`,
			[]string{`SELECT set_config('app.customer', '{{.Customer}}', true), place('{{.Order}}', '{{.Customer}}')`},
		},
		{
			"by a function in a FROM", `CREATE FUNCTION place(ref text, customer text) RETURNS int LANGUAGE sql AS $$` + writes + `; SELECT 1$$`,
			[]string{`SELECT place(v.ref, v.customer) FROM (VALUES ('{{.Order}}', '{{.Customer}}')) AS v (ref, customer)`},
		},
		{
			"by a trigger that keeps no row", `CREATE TABLE asked (ref text, customer text);
				CREATE FUNCTION place() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE ref text := NEW.ref; customer text := NEW.customer;
					BEGIN ` + writes + `; RETURN NULL; END $$;
				CREATE TRIGGER place BEFORE INSERT ON asked FOR EACH ROW EXECUTE FUNCTION place()`,
			[]string{`INSERT INTO asked VALUES ('{{.Order}}', '{{.Customer}}')`},
		},
	} {
		for relay, want := range map[string]properties.Verdict{"last-id-cursor": properties.Fail, "polling": properties.Pass} {
			t.Run(c.name+", "+relay, func(t *testing.T) {
				target := withSQLApp(findBuiltin(t, relay).Target, c.sql...)
				target.SchemaSQL = append(slices.Clone(target.SchemaSQL), c.schema)
				v := runTrials(t, s, target, scenario, 1)[0]
				if v.Judgement.Verdict != want {
					t.Errorf("%s, want %s: %q", v.Judgement.Verdict, want, v.UnknownReasons())
				}
			})
		}
	}
}

// The app does not fail when the harness holds its commit for longer than the timeout for an answer.
func TestALongHeldCommitDoesNotFailTheApp(t *testing.T) {
	s := borrowSession(t)
	target := withSQLApp(reference(t), "INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid()::text, json_build_object('order', '{{.Order}}'))",
		"INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')")
	v := runTrials(t, s, target, parseScenario(t, "workload:\n  - {overlap: [{order: late}, {order: early}], open: 31s}\n"), 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s: %q", v.Judgement.Verdict, v.UnknownReasons())
	}
}
