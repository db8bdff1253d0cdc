package e2e

import (
	"context"
	"errors"
	"os"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/targets"
)

// makeTablesAndConsume creates the consumer's tables unless they exist, as a migration tool does.
func makeTablesAndConsume(consume targets.RoleFunc) targets.RoleFunc {
	return func(ctx context.Context) error {
		conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
		if err != nil {
			return err
		}
		var lacksTables bool
		if err = conn.QueryRow(ctx, `SELECT to_regclass('effects') IS NULL`).Scan(&lacksTables); err == nil && lacksTables {
			_, err = conn.Exec(ctx, consumerTables)
		}
		if err := errors.Join(err, conn.Close(ctx)); err != nil {
			return err
		}
		return consume(ctx)
	}
}
