package harness

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling"
	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// eventStep is what an app does with the event of an order.
type eventStep func(ctx context.Context, conn *pgx.Conn, e parts.Event) error

// namedByAnswer returns the polling target with an app whose request has no field for a token. The app takes one step
// before its commit and one after it. Either may be nil.
func namedByAnswer(name string, beforeCommit, afterCommit eventStep) targets.Target {
	t := polling.Target()
	t.Name, t.Relay.Replicas, t.Go = name, 1, maps.Clone(t.Go)
	t.App = targets.App{
		Place:   []targets.Request{{HTTP: "POST /orders", Body: `{"productId": 1, "quantity": 2}`, ID: "body:$.id"}},
		AbortBy: []targets.Request{{HTTP: "POST /orders?fail=yes", Accepted: []int{http.StatusConflict}}},
	}
	t.Committed = `SELECT id FROM orders`
	t.SchemaSQL = append(slices.Clone(t.SchemaSQL), `INSERT INTO orders (ref, customer) VALUES ('a sample that came with the schema', '')`)
	t.Go[targets.RoleApp] = func(ctx context.Context) error {
		var db parts.ConnPool
		defer db.Close()
		listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", os.Getenv(targets.EnvPort)))
		if err != nil {
			return err
		}
		return http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var req parts.Request
			if r.URL.Query().Has("fail") {
				req.Op = parts.OpAbort
			}
			var id string
			respond(w, req, db.WithConn(ctx, func(ctx context.Context, conn *pgx.Conn) error {
				err := inTransaction(ctx, conn, req, func() error {
					err := conn.QueryRow(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, '') RETURNING id::text`, rand.Text()).Scan(&id)
					if err != nil || beforeCommit == nil {
						return err
					}
					return beforeCommit(ctx, conn, parts.NewEvent(id, ""))
				})
				if err != nil || afterCommit == nil || req.Op == parts.OpAbort {
					return err
				}
				return afterCommit(ctx, conn, parts.NewEvent(id, ""))
			}))
			_, _ = fmt.Fprintf(w, `{"id": %s}`, id)
		}))
	}
	return t
}

// namedVariations are targets whose answers name the orders.
func namedVariations() []targets.Target {
	var broker parts.Broker // connects when it is first used
	publish := func(ctx context.Context, _ *pgx.Conn, e parts.Event) error {
		return broker.Publish(ctx, e.ID, e.Payload)
	}
	store := func(ctx context.Context, conn *pgx.Conn, e parts.Event) error {
		_, err := conn.Exec(ctx, `INSERT INTO outbox (event_id, payload) VALUES ($1, $2)`, e.ID, e.Payload)
		return err
	}
	return []targets.Target{
		namedByAnswer("named-by-answer", store, nil),
		namedByAnswer("named-by-answer-saves-then-sends", nil, publish),
		namedByAnswer("named-by-answer-sends-then-saves", publish, nil),
	}
}
