package roles

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// lazyConn is a role's single connection to PostgreSQL. The connection is opened when a transaction needs it.
type lazyConn struct {
	url  string
	conn *pgx.Conn
}

func (d *lazyConn) begin(ctx context.Context) (tx pgx.Tx, err error) {
	if d.conn == nil {
		if d.conn, err = pgx.Connect(ctx, d.url); err != nil {
			return nil, fmt.Errorf("connect: %w", err)
		}
	}
	if tx, err = d.conn.Begin(ctx); err != nil {
		return nil, fmt.Errorf("begin: %w", err)
	}
	return tx, nil
}

func (d *lazyConn) disconnect(ctx context.Context) {
	if d.conn != nil {
		// The error does not matter, because the connection is being discarded.
		_ = d.conn.Close(ctx)
		d.conn = nil
	}
}
