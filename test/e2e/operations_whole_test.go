//go:build whole

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// changeAndAnnounce returns a statement that changes an order, and writes an event for each row that it has changed.
func changeAndAnnounce(change, eventType string) string {
	return fmt.Sprintf(`WITH changed AS (%s RETURNING ref) INSERT INTO outbox (event_id, payload)
		SELECT gen_random_uuid()::text, json_build_object('order', ref, 'type', '%s') FROM changed`, change, eventType)
}

// withSQLOperations replaces the app by statements that place, import, pay and delete an order.
func withSQLOperations(target targets.Target) targets.Target {
	const create = `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}') ON CONFLICT DO NOTHING`
	target = cloneTarget(target)
	delete(target.Go, targets.RoleApp)
	addSchema(`ALTER TABLE orders ADD COLUMN status text NOT NULL DEFAULT 'placed'`)(&target)
	target.App = targets.App{SQL: []string{changeAndAnnounce(create, "Placed")}}
	target.Limits.Replicas, target.Relay.Replicas = 1, 1
	target.Operations = map[string]targets.Operation{
		"import": {After: "none", SQL: []string{changeAndAnnounce(create, "Imported")}},
		"pay": {
			SQL:       []string{changeAndAnnounce(`UPDATE orders SET status = 'paid' WHERE ref = '{{.Order}}' AND status = 'placed'`, "Paid")},
			Committed: `SELECT ref FROM orders WHERE status = 'paid'`,
		},
		"delete": {After: "pay", SQL: []string{changeAndAnnounce(`DELETE FROM orders WHERE ref = '{{.Order}}'`, "Deleted")}, Gone: `SELECT id FROM orders`},
	}
	return target
}

func TestAQuickRunJudgesEachOperation(t *testing.T) {
	t.Parallel()
	withTypes := func(target *targets.Target) { target.Event.Type = "body:$.type" }
	cascade := addSchema(`ALTER TABLE outbox ADD COLUMN order_ref text GENERATED ALWAYS AS (NULLIF(payload->>'order', CASE payload->>'type' WHEN 'Deleted' THEN payload->>'order' END)) STORED
		REFERENCES orders (ref) ON DELETE CASCADE`)
	secondEvent := addSchema(`CREATE FUNCTION bill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
		INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid()::text, json_build_object('order', NEW.ref, 'type', 'Billed')); RETURN NEW; END $$;
		CREATE TRIGGER bill AFTER UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION bill()`)
	listsBill := func(target *targets.Target) {
		pay := target.Operations["pay"]
		pay.Events = []string{"Paid", "Billed"}
		target.Operations["pay"] = pay
	}
	for name, c := range map[string]struct {
		base  string
		vary  []func(*targets.Target)
		cause string
	}{
		"events without types":             {"polling", nil, ""},
		"events with types":                {"polling", []func(*targets.Target){withTypes}, ""},
		"two events for one operation":     {"polling", []func(*targets.Target){withTypes, secondEvent, listsBill}, ""},
		"one of two events is missing":     {"polling", []func(*targets.Target){withTypes, listsBill}, "no-outbox-row"},
		"a deletion takes its events away": {"polling", []func(*targets.Target){withTypes, cascade}, "deleted-with-order"},
		"a relay that reads the log":       {"cdc", []func(*targets.Target){withTypes}, ""},
		"handlers and no broker":           {"handlers", nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			target := withSQLOperations(findBuiltin(t, c.base).Target)
			for _, vary := range c.vary {
				vary(&target)
			}
			result, err := borrowSession(t).Run(t.Context(), target, harness.Options{Out: t.TempDir(), Quick: true, StopAtFirst: true, Replays: 1})
			if c.cause != "" {
				wantVerdictOfResult(t, result, err, properties.Fail)
				if causes := causesIn(result); !slices.Contains(causes, c.cause) {
					t.Errorf("the causes are %q, want %s", causes, c.cause)
				}
				return
			}
			wantVerdictOfResult(t, result, err, properties.Pass)
			if len(result.Operations) != 4 || slices.ContainsFunc(result.Operations, func(o report.Operation) bool { return o.Cells == 0 }) || len(causesIn(result)) > 0 {
				t.Errorf("the run tested %+v and warned of %q, want cells for four operations and no warning", result.Operations, causesIn(result))
			}
		})
	}
}

func TestAMisspelledTypeIsNoLoss(t *testing.T) {
	target := cloneTarget(findBuiltin(t, "shop").Target)
	cancel := target.Operations["cancel"]
	cancel.Events = []string{"OrderCanceled"}
	target.Operations["cancel"] = cancel
	v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, cancelAndDelete))
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), `"OrderCancelled"`) {
		t.Errorf("%v: %s, want unknown and the type that arrived:\n%s", err, v.Judgement.Verdict, judgementText(v))
	}
}

func TestAConsumerMayIgnoreSomeTypesOfEvent(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		types []string
		want  properties.Verdict
	}{
		"the manifest says so":        {[]string{"OrderPlaced"}, properties.Pass},
		"the manifest says nothing":   {nil, properties.UnknownResult},
		"the manifest needs the type": {[]string{"OrderPlaced", "OrderPaid"}, properties.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			target := cloneTarget(findBuiltin(t, "shop").Target)
			target.Consumer.Applied = `SELECT event_id, consumer, count(*) FROM effects JOIN outbox USING (event_id)
				WHERE consumer = 'kitchen' OR payload->>'type' = 'OrderPlaced' GROUP BY 1, 2`
			if c.types != nil {
				target.Consumer.Events = map[string][]string{"billing": c.types}
			}
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, payTwice))
			if err != nil || v.Judgement.Verdict != c.want || c.types == nil && !strings.Contains(judgementText(v), "under consumer.events") {
				t.Errorf("%v: %s, want %s:\n%s", err, v.Judgement.Verdict, c.want, judgementText(v))
			}
		})
	}
}
