package mysql

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// These constants create the tables of the built-in consumer, and list its effects. An id may be longer than a key, so the
// key is its hash.
const (
	ConsumerSchemaSQL = `CREATE TABLE outboxtest_deduplication (id_hash char(64) CHARACTER SET ascii PRIMARY KEY, event_id text, batch bigint) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
CREATE TABLE outboxtest_effects (event_id varchar(2000) NOT NULL, consumer varchar(100) NOT NULL, order_ref text NOT NULL) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin`
	ConsumerEffectsQuery = `SELECT event_id, consumer, COUNT(*) FROM outboxtest_effects GROUP BY 1, 2`
)

type client struct{ *session }

// Dial opens the connection of one of the harness's own roles.
func Dial(ctx context.Context, url string) (database.Client, error) {
	config, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	s, err := openSession(ctx, connector{config: config}, config.DBName)
	if err != nil {
		return nil, err
	}
	return client{s}, nil
}

func (c client) Begin(ctx context.Context) error { return c.Exec(ctx, "BEGIN") }

func (c client) Commit(ctx context.Context) error { return c.Exec(ctx, "COMMIT") }

func (c client) Rollback(ctx context.Context) error { return c.Exec(ctx, "ROLLBACK") }

func (c client) QueryText(ctx context.Context, sql string) (string, error) {
	rows, err := queryTexts(ctx, c.conn, sql)
	if err != nil || len(rows) == 0 {
		return "", err
	}
	return rows[0][0], nil
}

// ApplyNewEvents marks the rows that it adds with a random number, because MySQL has no RETURNING.
func (c client) ApplyNewEvents(ctx context.Context, consumer string, ids []string, orderByID map[string]string) error {
	batch := rand.Int64()
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	hashOf := func(id string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(id))) }
	var marks, hashes, effects []any
	for _, id := range ids {
		marks, hashes = append(marks, hashOf(id), id, batch), append(hashes, hashOf(id))
	}
	result, err := c.conn.ExecContext(ctx, "INSERT IGNORE INTO outboxtest_deduplication VALUES "+repeatList("(?, ?, ?)", len(ids)), marks...)
	if err != nil {
		return err
	}
	added, err := result.RowsAffected()
	if err != nil || added == 0 {
		return err
	}
	if int(added) < len(ids) {
		r, err := queryRows(ctx, c.conn, "SELECT event_id FROM outboxtest_deduplication WHERE id_hash IN ("+repeatList("?", len(ids))+") AND batch = ?", append(hashes, batch)...)
		if err != nil {
			return err
		}
		for ids = nil; r.Next(); {
			ids = append(ids, string(r.raw[0]))
		}
		if r.Close(); r.Err() != nil {
			return r.Err()
		}
	}
	for _, id := range ids {
		effects = append(effects, id, consumer, orderByID[id])
	}
	_, err = c.conn.ExecContext(ctx, "INSERT INTO outboxtest_effects VALUES "+repeatList("(?, ?, ?)", len(ids)), effects...)
	return err
}

func repeatList(item string, n int) string {
	return strings.Join(slices.Repeat([]string{item}, n), ", ")
}
