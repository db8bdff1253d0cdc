package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// These constants create the tables of the built-in consumer, in a schema of their own, and list its effects.
const (
	ConsumerSchemaSQL = `CREATE SCHEMA outboxtest_consumer;
CREATE TABLE outboxtest_consumer.deduplication (event_id text, consumer text, PRIMARY KEY (event_id, consumer));
CREATE TABLE outboxtest_consumer.effects (event_id text NOT NULL, consumer text NOT NULL, order_ref text NOT NULL);`
	ConsumerEffectsQuery = `SELECT event_id, consumer, count(*) FROM outboxtest_consumer.effects GROUP BY 1, 2`
)

type client struct {
	conn *pgx.Conn
	tx   pgx.Tx
}

// Dial opens the connection of one of the harness's own roles.
func Dial(ctx context.Context, url string) (database.Client, error) {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	return &client{conn: conn}, nil
}

func (c *client) Begin(ctx context.Context) (err error) {
	c.tx, err = c.conn.Begin(ctx)
	return err
}

func (c *client) Exec(ctx context.Context, sql string) error {
	_, err := c.tx.Exec(ctx, sql)
	return err
}

func (c *client) QueryText(ctx context.Context, sql string) (string, error) {
	results, err := c.conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 || len(results[0].Rows) == 0 {
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}

func (c *client) ApplyNewEvents(ctx context.Context, consumer string, ids []string, orderByID map[string]string) error {
	rows, err := c.tx.Query(ctx, `INSERT INTO outboxtest_consumer.deduplication SELECT unnest($1::text[]), $2 ON CONFLICT DO NOTHING RETURNING event_id`, ids, consumer)
	if err != nil {
		return err
	}
	newIDs, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(newIDs) == 0 {
		return err
	}
	var orders []string
	for _, id := range newIDs {
		orders = append(orders, orderByID[id])
	}
	_, err = c.tx.Exec(ctx, `INSERT INTO outboxtest_consumer.effects SELECT unnest($1::text[]), $2, unnest($3::text[])`, newIDs, consumer, orders)
	return err
}

func (c *client) Commit(ctx context.Context) error { return c.tx.Commit(ctx) }

func (c *client) Rollback(ctx context.Context) error { return c.tx.Rollback(ctx) }

func (c *client) Close() { closeConn(c.conn) }
