package e2e

import (
	"context"
	"os"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/targets"
)

const pausesSchema = `ALTER TABLE outbox ADD COLUMN tries int NOT NULL DEFAULT 0, ADD COLUMN due timestamptz NOT NULL DEFAULT now()`

// giveUpAfterFiveTries has a bug: it drops an event after five failed attempts to publish it.
func giveUpAfterFiveTries(ctx context.Context) error {
	return publishWithRetries(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL AND tries < 5 ORDER BY id`)
}

// doublePauses doubles its pause after every failed attempt, and never gives up.
func doublePauses(ctx context.Context) error {
	return publishWithRetries(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL AND due <= now() ORDER BY id`)
}

func publishWithRetries(ctx context.Context, due string) error {
	var broker parts.Broker
	defer broker.Close()
	return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
		batch, err := rowsOf(ctx, conn, due)
		if err != nil {
			return false, err
		}
		for _, row := range batch {
			done := `UPDATE outbox SET published_at = now() WHERE id = $1`
			if err := broker.Publish(ctx, row.EventID, row.Payload); err != nil {
				done = `UPDATE outbox SET tries = tries + 1, due = now() + interval '100ms' * 2 ^ tries WHERE id = $1`
			}
			if _, err := conn.Exec(ctx, done, row.ID); err != nil {
				return false, err
			}
		}
		return false, nil
	})
}

// stopAfterFailedPolls leaves its process running when six polls in a row have failed.
func stopAfterFailedPolls(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	for failures := 0; failures < 6 && ctx.Err() == nil; time.Sleep(300 * time.Millisecond) {
		conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
		if err != nil {
			failures++
			continue
		}
		failures = 0
		if rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`); err == nil {
			_, _ = publishAndMark(ctx, conn, &broker, rows)
		}
		_ = conn.Close(ctx)
	}
	<-ctx.Done()
	return nil
}

// connectForSeconds reconnects to the broker for four seconds before its first publish, as on a slow machine where
// connecting times out.
func connectForSeconds(ctx context.Context) error {
	const unpublished = `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`
	var begin time.Time
	return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
		found, err := rowsOf(ctx, conn, unpublished)
		if err != nil || len(found) == 0 {
			return false, err
		}
		if begin.IsZero() {
			begin = time.Now()
		}
		var broker parts.Broker
		defer broker.Close()
		if err := broker.Open(); err != nil || time.Since(begin) < 4*time.Second {
			return false, err
		}
		rows, err := conn.Query(ctx, unpublished)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// claimAndReap claims rows, and a second loop frees the expired claims. With givesUp it has a bug: that loop ends
// at its first failure to connect.
func claimAndReap(givesUp bool) targets.RoleFunc {
	return func(ctx context.Context) error {
		go func() {
			for range time.Tick(300 * time.Millisecond) {
				if conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL)); err == nil {
					_, _ = conn.Exec(ctx, `UPDATE outbox SET leased_until = NULL WHERE published_at IS NULL AND leased_until < now()`)
					_ = conn.Close(ctx)
				} else if givesUp {
					return
				}
			}
		}()
		var broker parts.Broker
		defer broker.Close()
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
			rows, err := conn.Query(ctx, `UPDATE outbox SET leased_until = now() + interval '1s' WHERE published_at IS NULL AND leased_until IS NULL RETURNING id, event_id, payload`)
			if err != nil {
				return false, err
			}
			return publishAndMark(ctx, conn, &broker, rows)
		})
	}
}

// outageCells are the outages that a sweep plans for the first recorded run.
func outageCells(r *run) []plan.Cell {
	return plan.New(r.Recorder.Recordings[:1], plan.Options{}).CellsOfRows("broker-outage", "relay-postgres-outage", "consumer-outage", "claim-outage")
}
