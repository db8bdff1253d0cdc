package e2e

import (
	"context"
	"errors"
	"os"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/targets"
)

// failToStart wraps a role so that it exits at once while the view "held" returns true, as if its dead predecessor
// still had a lock.
func failToStart(role targets.RoleFunc) targets.RoleFunc {
	return func(ctx context.Context) error {
		conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
		if err != nil {
			return err
		}
		var held bool
		if err := errors.Join(conn.QueryRow(ctx, "TABLE held").Scan(&held), conn.Close(ctx)); err != nil {
			return err
		}
		if held {
			return errors.New("another instance has the lock")
		}
		return role(ctx)
	}
}
