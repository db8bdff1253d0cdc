package harness

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

const startsSchema = `CREATE TABLE starts (id bigserial PRIMARY KEY)`

// loseAfterManyStarts marks the first row that it finds without publishing it,
// when the relay has been started three times before on this database: no trial
// of one cell gets there.
func loseAfterManyStarts(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	counted, lose := false, false
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		if !counted {
			var n int
			if err := conn.QueryRow(ctx, `INSERT INTO starts DEFAULT VALUES RETURNING id`).Scan(&n); err != nil {
				return false, err
			}
			counted, lose = true, n > 3
		}
		if lose {
			tag, err := conn.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE id = (SELECT min(id) FROM outbox WHERE published_at IS NULL)`)
			lose = err == nil && tag.RowsAffected() == 0
			return !lose, err
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 100`)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// A loss that only a chain shows is found, and its file brings it back.
func TestALossThatTakesAChainIsFound(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-loses-after-many-starts")
	schema(startsSchema)(&target)
	result, err := s.Run(t.Context(), target, Options{
		Out: t.TempDir(), Orders: 4, Faults: []faults.Kind{faults.Kill}, Points: `relay.0/broker "publish"`, Depth: DepthSingle, Seed: 1,
		StopAtFirst: true, Replays: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	v := conviction(t, result, "no-lost-event")
	sc, err := scenario.Load(v.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if len(sc.Segments) == 0 && len(sc.Faults) < 2 {
		t.Errorf("the file holds no chain: %+v", sc)
	}
	if result.Verdict != properties.Fail {
		t.Errorf("the verdict is %s", result.Verdict)
	}
}

// beginAtTheEnd passes over what is there when it has connected again and finds no position from before.
func beginAtTheEnd(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	var session *pgx.Conn
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		if conn != session {
			_, err := conn.Exec(ctx, `DELETE FROM outbox WHERE EXISTS (SELECT FROM starts) AND NOT EXISTS (SELECT FROM outbox WHERE published_at IS NOT NULL);
				INSERT INTO starts DEFAULT VALUES`)
			session = conn
			return false, err
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// cacheCustomer remembers that it has written a customer's row before that is committed, and writes an event only for a row.
func cacheCustomer(ctx context.Context) error {
	var db parts.Pool
	defer db.Close()
	written := map[string]bool{}
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		return db.With(ctx, func(ctx context.Context, conn *pgx.Conn) error {
			return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
				if !written[req.Customer] {
					if _, err := tx.Exec(ctx, `INSERT INTO customers VALUES ($1) ON CONFLICT DO NOTHING`, req.Customer); err != nil {
						return err
					}
					written[req.Customer] = true
				}
				if _, err := tx.Exec(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, $2)`, req.Order, req.Customer); err != nil {
					return err
				}
				event := parts.NewEvent(req.Order, req.Customer)
				_, err := tx.Exec(ctx, `INSERT INTO outbox (event_id, payload) SELECT $1, $2 FROM customers WHERE name = $3`, event.ID, event.Payload, req.Customer)
				return err
			})
		})
	})
}

// snapshotFirst publishes what it finds as one batch while nothing was ever published, and is past it before it is out.
func snapshotFirst(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	var past int64
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		from := past
		if err := conn.QueryRow(ctx, `SELECT CASE WHEN count(published_at) = 0 AND count(*) > 1 THEN max(id) ELSE $1 END FROM outbox`, past).Scan(&past); err != nil {
			return false, err
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL AND id > $1 ORDER BY id`, from)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// The other way round: a standing system hides these losses, and the cells that are kept out of chains show them.
func TestALossThatTakesEmptyTablesIsFound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target, points string
		kind           faults.Kind
		run            int // of the recorded ones
	}{
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Kill, 0},
		{"relay-begins-at-the-end", `relay.0/postgres "select outbox" #`, faults.Cut, 0},
		{"app-caches-its-customer", `app.0/postgres "insert o`, faults.Cut, 0},
		{"relay-begins-with-a-snapshot", `relay.0/broker "publish" #`, faults.Cut, 1},
	} {
		t.Run(c.target+"/"+string(c.kind), func(t *testing.T) {
			s := borrow(t)
			target := variation(t, c.target)
			target.App.Abort = false
			schema(startsSchema + `; CREATE TABLE customers (name text PRIMARY KEY)`)(&target)
			r := prepared(t, s, target)
			if err := r.Recorder.RecordFirst(t.Context(), c.run+1); err != nil {
				t.Fatal(err)
			}
			cells, _ := plan.Cells(r.Recorder.Recordings[c.run], plan.Options{Faults: []faults.Kind{c.kind}, Points: c.points, Chained: true})
			alone := slices.DeleteFunc(slices.Clone(cells), func(c plan.Cell) bool { return c.Segment != nil })
			chained := slices.DeleteFunc(cells, func(c plan.Cell) bool { return c.Segment == nil })
			if len(chained) == 0 || convicts(t, r, []plan.Cell{{Fault: chained[0].Fault, Scenario: plan.Chain(chained).Scenario}}) {
				t.Errorf("a chain of %d cells shows the loss, or there is none: this test shows nothing", len(chained))
			}
			if !convicts(t, r, alone) {
				t.Error("no trial of its own shows the loss")
			}
		})
	}
}
