package harness

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

// takeOver lets two relays take each row, as when a lease runs out. The first publishes when the second has
// the row too. The second publishes a second later, as a slow starter does.
func takeOver(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	if err := broker.Open(); err != nil {
		return err
	}
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		var row outboxRow
		var takers int
		if err := conn.QueryRow(ctx, `UPDATE outbox SET takers = takers + 1 WHERE takers < 2 RETURNING id, event_id, payload, takers`).
			Scan(&row.ID, &row.EventID, &row.Payload, &takers); err != nil {
			return false, err
		}
		wait := `DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM outbox WHERE takers = 2) LOOP PERFORM pg_sleep(0.02); END LOOP; END $$`
		if takers == 2 {
			time.Sleep(time.Second)
		} else if _, err := conn.Exec(ctx, wait); err != nil {
			return false, err
		}
		if err := broker.Publish(ctx, row.EventID, row.Payload); err != nil {
			return false, err
		}
		_, err := conn.Exec(ctx, `UPDATE outbox SET published_at = now()`)
		return true, err
	})
}

// The row is marked and its event applied while another relay still has it at hand: the trial waits for that repeat.
func TestAStandbyThatHasTakenARowIsWaitedFor(t *testing.T) {
	t.Parallel()
	for forgets, want := range map[string][]string{"true": {properties.AppliedOnce}, "false": nil} {
		t.Run("the consumer forgets: "+forgets, func(t *testing.T) {
			target := variation(t, "relay-takes-over")
			schema(`ALTER TABLE outbox ADD takers int DEFAULT 0`)(&target)
			schema(`CREATE RULE forget AS ON INSERT TO effects DO ALSO DELETE FROM deduplication WHERE ` + forgets)(&target)
			target.Drain.Seconds = 5
			v, err := prepared(t, borrow(t), target).tryAgain(t.Context(), 0, parse(t, "replicas: 2\nworkload: [{place: {order: o1}}]\n"))
			wantViolated(t, v, err, want...)
		})
	}
}
