package e2e

import (
	"cmp"
	"context"
	"maps"
	"os"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/cdc"
	"github.com/outboxtest/outboxtest/targets"
)

// heldSlotVariations have a consumer that leaves a transaction open before it applies anything.
func heldSlotVariations() []targets.Target {
	reference := cdc.Target()
	vary := func(name, database, sql string) targets.Target {
		t := reference
		t.Name, t.Drain.Seconds, t.Go = name, 0.5, maps.Clone(t.Go)
		t.Go[targets.RoleConsumer] = func(ctx context.Context) error {
			config, err := pgx.ParseConfig(os.Getenv(targets.EnvPostgresURL))
			if err != nil {
				return err
			}
			conn, err := pgx.ConnectConfig(ctx, config)
			// The server cannot create a slot while the transaction is open.
			for made := false; err == nil && !made; {
				err = conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM relay_slots) FROM pg_sleep(0.01)`).Scan(&made)
			}
			if err != nil {
				return err
			}
			_ = conn.Close(ctx)
			config.Database = cmp.Or(database, config.Database)
			if conn, err = pgx.ConnectConfig(ctx, config); err != nil {
				return err
			}
			defer conn.Close(ctx)
			if _, err := conn.Exec(ctx, "BEGIN; "+sql); err != nil {
				return err
			}
			return reference.Go[targets.RoleConsumer](ctx)
		}
		return t
	}
	return []targets.Target{
		vary("consumer-leads-by-a-locked-row", "", `SELECT FROM relay_slots FOR UPDATE`),
		vary("consumer-leads-by-an-advisory-lock", "", `SELECT pg_advisory_xact_lock(1), txid_current()`),
		vary("another-database-has-a-transaction", "postgres", `SELECT pg_logical_emit_message(true, 'test', 'open')`),
	}
}
