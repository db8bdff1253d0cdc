package harness

import (
	"context"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/search"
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

// The other way round: a standing system hides this loss, and the cell that is kept out of chains shows it.
func TestALossThatTakesEmptyTablesIsFound(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-begins-at-the-end")
	schema(startsSchema)(&target)
	r := prepared(t, s, target)
	if err := r.recordFirst(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []faults.Kind{faults.Kill, faults.Cut} {
		cells, _ := search.Cells(r.recordings[0], search.Options{Faults: []faults.Kind{kind}, Points: `relay.0/postgres "select outbox" #`, Chained: true})
		alone := slices.DeleteFunc(slices.Clone(cells), func(c search.Cell) bool { return c.Segment != nil })
		chained := slices.DeleteFunc(cells, func(c search.Cell) bool { return c.Segment == nil })
		if len(chained) == 0 || convicts(t, r, []search.Cell{{Fault: chained[0].Fault, Scenario: search.Chain(chained).Scenario}}) {
			t.Errorf("a chain of %d cells shows the loss, or there is none: this test shows nothing", len(chained))
		}
		if !convicts(t, r, alone) {
			t.Errorf("no %s in a trial of its own shows the loss", kind)
		}
	}
}
