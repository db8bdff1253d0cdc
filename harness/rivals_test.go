package harness

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// An app that numbers a customer's events by those that it sees gives two orders that
// overlap one number, and who knows a repeat by it drops an event. Nothing dies for it. With
// a constraint the database refuses one of the orders, which is no mistake.
func TestOrdersOfOneCustomerThatOverlap(t *testing.T) {
	t.Parallel()
	numbered := func(t *targets.Target) {
		bySQL(t, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
			`INSERT INTO outbox (event_id, payload) SELECT '{{.Customer}}-' || count(*), json_build_object('order', '{{.Order}}', 'customer', '{{.Customer}}')
				FROM outbox WHERE payload->>'customer' = '{{.Customer}}'`)
	}
	for _, c := range []struct {
		name string
		vary func(*targets.Target)
		want properties.Verdict
	}{
		{"the database refuses one", func(*targets.Target) {}, properties.Pass},
		{"nothing minds", schema(`ALTER TABLE outbox DROP CONSTRAINT outbox_event_id_key`), properties.Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrow(t)
			target := reference(t)
			numbered(&target)
			c.vary(&target)
			result, err := s.Run(t.Context(), target, Options{Out: t.TempDir(), Orders: 2, SkipSweep: true})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != c.want {
				t.Errorf("%s, want %s: %v, %+v", result.Verdict, c.want, result.Why, result.Properties)
			}
		})
	}
}

// Two first orders both find no counter for their events. One that leaves making it to the other cannot see it yet.
func TestTheFirstOrdersOverlap(t *testing.T) {
	t.Parallel()
	for want, makes := range map[properties.Verdict]string{properties.Pass: "true", properties.Fail: "pg_try_advisory_xact_lock(1)"} {
		t.Run(string(want), func(t *testing.T) {
			s := borrow(t)
			target := reference(t)
			schema(`CREATE TABLE counter (id int PRIMARY KEY, n int)`)(&target)
			bySQL(&target, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
				`INSERT INTO counter SELECT 1, 0 WHERE `+makes+` ON CONFLICT DO NOTHING`,
				`WITH c AS (UPDATE counter SET n = n + 1 RETURNING n)
					INSERT INTO outbox (event_id, payload) SELECT 'e-' || n, json_build_object('order', '{{.Order}}') FROM c`)
			r := prepared(t, s, target)
			runs := plan.Runs(sweep.Shape(r.Target, r.Options.Orders))
			v, err := r.tryAgain(t.Context(), 0, runs[slices.IndexFunc(runs, func(run plan.Run) bool { return run.Name == plan.RunFirsts })].Scenario)
			if err != nil || v.Judgement.Verdict != want {
				t.Errorf("%s, want %s: %v\n%s", v.Judgement.Verdict, want, err, toldOf(v))
			}
		})
	}
}

// giveUpOnEvent numbers the events of a customer under a lock, for which it waits no longer
// than a moment: "the order must not fail for its event".
func giveUpOnEvent(ctx context.Context) error {
	var db parts.Pool
	defer db.Close()
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		event := parts.NewEvent(req.Order, req.Customer)
		return db.With(ctx, func(ctx context.Context, conn *pgx.Conn) error {
			return finishWith(ctx, conn, req, func() error {
				if _, err := conn.Exec(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, $2)`, req.Order, req.Customer); err != nil {
					return err
				}
				if _, err := conn.Exec(ctx, `SAVEPOINT event; SET LOCAL lock_timeout = '300ms'`); err != nil {
					return err
				}
				_, err := conn.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtext($1))`, req.Customer)
				if err == nil {
					_, err = conn.Exec(ctx, `INSERT INTO outbox (event_id, payload) VALUES ($1, $2)`, event.ID, event.Payload)
				}
				if err != nil {
					_, err = conn.Exec(ctx, `ROLLBACK TO SAVEPOINT event`)
				}
				return err
			})
		})
	})
}

// An order that waits for another one of its customer is left waiting for as long as a
// transaction may be given for it.
func TestAnOrderThatGivesUpOnItsEvent(t *testing.T) {
	s := borrow(t)
	for blocked, want := range map[string]properties.Verdict{"0s": properties.Pass, "1s": properties.Fail} {
		sc := parse(t, "workload: [{overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}], blocked: "+blocked+"}]\n")
		v := attempt(t, s, variation(t, "app-gives-up-on-its-event"), sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("blocked for %s: %s, want %s\n%s", blocked, v.Judgement.Verdict, want, toldOf(v))
		}
	}
}

// lookBack takes what is no more than a second older than what was sent.
func lookBack(ctx context.Context) error {
	return tryAgain(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL
		AND created > (SELECT coalesce(max(created), 'epoch') FROM outbox WHERE published_at IS NOT NULL) - interval '1 second' ORDER BY id`)
}

// A transaction that takes longer than a relay looks back commits an order that is never seen.
func TestATransactionThatTakesLong(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-looks-back")
	schema(pausesSchema + `, ADD COLUMN created timestamptz NOT NULL DEFAULT now()`)(&target)
	for open, want := range map[string]properties.Verdict{"0s": properties.Pass, "3s": properties.Fail} {
		sc := parse(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}], open: "+open+"}]\n")
		v := attempt(t, s, target, sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("open for %s: %s, want %s\n%s", open, v.Judgement.Verdict, want, toldOf(v))
		}
	}
}

// The point that ends a hold may come behind a pause of the workload, which takes longer here
// than ten times the target's promise.
func TestAHoldLastsThroughAPause(t *testing.T) {
	sc := parse(t, `workload: [{overlap: [{order: o1}, {order: o2}], open: 2.5s}]
faults: [{at: 'app.0/postgres "commit" #1 before', do: hold, until: 'app.1/postgres "commit" #1 after'}]
`)
	v := attempt(t, borrow(t), find(t, "polling").Target, sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass || !v.AllFired() {
		t.Errorf("%s, want pass: %s", v.Judgement.Verdict, toldOf(v))
	}
}
