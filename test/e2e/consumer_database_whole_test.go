//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const addsEffect = `INSERT INTO effects (event_id, consumer) VALUES (e, 'kitchen');`

// The consumer's row in its own table orders is no sign that the app has committed the order.
func TestAGhostIsNotHiddenByAConsumersTableOfTheSameName(t *testing.T) {
	s, sc := borrowSession(t), parseScenario(t, withFaults(twoOrders, faultAt(`app.0/postgres "commit" #2 before`, "kill")))
	for name, want := range map[string][]string{"polling": nil, "send-inside-transaction": {properties.NoGhostEvent}} {
		target := withOwnDatabase(findBuiltin(t, name).Target, `CREATE TABLE orders (ref text);
			CREATE FUNCTION copy_order() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO orders VALUES (NEW.order_ref); RETURN NULL; END $$;
			CREATE TRIGGER copy_order AFTER INSERT ON effects FOR EACH ROW EXECUTE FUNCTION copy_order()`)
		v, err := prepareRun(t, s, target).try(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
	}
}

func TestTheTimeProbeEndsALeaseInTheConsumersDatabase(t *testing.T) {
	s, sc := borrowSession(t), parseScenario(t, twoOrders)
	for until, want := range map[string][]string{`now() + interval '30 minutes'`: nil, `'infinity'::timestamptz`: {properties.AppliedOnce}} {
		target := projectingInOwnDatabase(t, `CREATE TABLE leases AS SELECT `+until+` AS until`,
			`IF o <> 'o1' AND EXISTS (SELECT FROM leases WHERE until > now()) THEN PERFORM pg_sleep(0.1); RAISE 'not yet'; END IF;`+skipsDuplicates+addsEffect)
		target.Drain = targets.Drain{}
		v, err := prepareRun(t, s, target).recheck(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
	}
}

// The dead consumer's backend commits long after its successor has applied the event.
func TestTheLedgersAreReadAfterALateCommitInTheConsumersDatabase(t *testing.T) {
	const firstIsSlow = `IF nextval('calls') = 1 THEN PERFORM pg_sleep(4); END IF;`
	s, sc := borrowSession(t), parseScenario(t, withFaults(oneOrder, `{at: 'consumer.0/broker "deliver" #2 before', do: kill}`))
	for project, want := range map[string][]string{firstIsSlow + skipsDuplicates + addsEffect: nil, firstIsSlow + addsEffect: {properties.AppliedOnce}} {
		v, err := prepareRun(t, s, projectingInOwnDatabase(t, `CREATE SEQUENCE calls`, project)).try(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
	}
}

func TestAConsumersDatabaseTakesPartInServerFaults(t *testing.T) {
	const atEffect = `consumer.0/postgres "insert effects" #1 unanswered`
	r := prepareRun(t, borrowSession(t), withOwnDatabase(reference(t), ""))
	for _, text := range []string{
		failoverAt(atEffect, ""),
		withFaults(twoOrders, faultAt(atEffect, "restart postgres")),
		withFaults(twoOrders, `{at: 'relay.0/broker "publish" #2 before', do: elapse 1h}`),
		twoOrders + "pooler: [consumer]\nsequences: 1000000\n",
	} {
		v, err := r.try(t.Context(), 0, parseScenario(t, text))
		wantViolated(t, v, err)
		if !slices.ContainsFunc(v.History, func(e properties.Event) bool {
			return e.Ledger != nil && e.Ledger.Final && slices.ContainsFunc(e.Ledger.Commits, func(c properties.Commit) bool {
				return slices.ContainsFunc(c.Rows, func(r properties.Changed) bool {
					return r.Table == "consumer/effects"
				})
			})
		}) {
			t.Errorf("the commits lack the effects:\n%s", text)
		}
	}
}

// The counts have different types in the two databases, and are written as 1 and 1.0.
func TestAStateIsComparedAcrossTwoDatabases(t *testing.T) {
	const counts = `INSERT INTO kept VALUES (o, 1.0) ON CONFLICT (ref) DO UPDATE SET n = kept.n + 1;`
	s, sc := borrowSession(t), parseScenario(t, withFaults(oneOrder, killAtFirstPublish))
	for project, want := range map[string][]string{skipsDuplicates + counts: nil, counts: {properties.AppliedOnce}} {
		target := projectingInOwnDatabase(t, `CREATE TABLE kept (ref text PRIMARY KEY, n numeric)`, project)
		target.Consumer.Names, target.Consumer.Applied = nil, ""
		target.State = &targets.State{Expected: `SELECT ref, count(*), NULL::uuid FROM orders GROUP BY 1`, Actual: `SELECT ref, n, NULL::uuid FROM kept`}
		v, err := prepareRun(t, s, target).recheck(t.Context(), 0, sc)
		wantViolated(t, withBaseline(v), err, want...)
	}
}
