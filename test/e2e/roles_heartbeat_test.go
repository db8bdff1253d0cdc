package e2e

import (
	"context"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/targets"
)

// heartbeatVariations returns each built-in target with heartbeats.
func heartbeatVariations() (list []targets.Target) {
	for _, t := range builtin.TargetsWithoutManifests() {
		list = append(list, withHeartbeats(t))
	}
	return list
}

// withHeartbeats returns a later version of the target, in which each role commits once at its start, and then on a timer.
func withHeartbeats(t targets.Target) targets.Target {
	t.Name, t.Go = t.Name+"-with-heartbeats", maps.Clone(t.Go)
	t.SchemaSQL = append(slices.Clone(t.SchemaSQL), "CREATE TABLE workers (seen_at timestamptz); INSERT INTO workers VALUES (now())")
	for role, run := range t.Go {
		t.Go[role] = func(ctx context.Context) error {
			commitHeartbeat(ctx)
			go func() {
				for range time.Tick(300 * time.Millisecond) {
					commitHeartbeat(ctx)
				}
			}()
			return run(ctx)
		}
	}
	return t
}

// commitHeartbeat ignores errors, because the next heartbeat is its retry.
func commitHeartbeat(ctx context.Context) {
	conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
	if err != nil {
		return
	}
	defer conn.Close(ctx)
	_ = pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "UPDATE workers SET seen_at = now()")
		return err
	})
}
