package harness

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

const claimSchema = `CREATE TABLE claims (event_id text, consumer text, until timestamptz, done bool DEFAULT false, PRIMARY KEY (event_id, consumer))`

// claimThenApply claims an event for less time than the broker waits for an acknowledgement, and
// acknowledges copies that come meanwhile: while one is at work, its own message will come again.
func claimThenApply(ctx context.Context) error {
	return oneByOne(ctx, func(ctx context.Context, conn *pgx.Conn, name, event, order string) error {
		claimed, err := conn.Exec(ctx, `INSERT INTO claims VALUES ($1, $2, clock_timestamp() + interval '2 seconds')
			ON CONFLICT (event_id, consumer) DO UPDATE SET until = EXCLUDED.until WHERE NOT claims.done AND claims.until < clock_timestamp()`, event, name)
		if err != nil || claimed.RowsAffected() == 0 {
			return err
		}
		return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
			if _, err := tx.Exec(ctx, `UPDATE claims SET done = true WHERE event_id = $1 AND consumer = $2`, event, name); err != nil {
				return err
			}
			_, err := tx.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`, event, name, order)
			return err
		})
	})
}

// claimForEver gives back an event that another process has claimed, also where that one is dead.
func claimForEver(ctx context.Context) error {
	return oneByOne(ctx, func(ctx context.Context, conn *pgx.Conn, name, event, order string) error {
		if _, err := conn.Exec(ctx, `INSERT INTO claims VALUES ($1, $2)`, event, name); err != nil {
			return err
		}
		_, err := conn.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`, event, name, order)
		return err
	})
}

// applyEachDelivery knows no repeats.
func applyEachDelivery(ctx context.Context) error {
	return oneByOne(ctx, func(ctx context.Context, conn *pgx.Conn, name, event, order string) error {
		_, err := conn.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`, event, name, order)
		return err
	})
}

const inboxSchema = `CREATE TABLE inbox (event_id text, consumer text, order_ref text, PRIMARY KEY (event_id, consumer))`

// emptyInbox writes events down, and applies what it finds there twice a second. What it has
// deleted there knows no repeats.
func emptyInbox(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var applying sync.WaitGroup
	defer applying.Wait()
	defer cancel()
	applying.Go(func() {
		_ = parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) { // it ends with ctx alone
			time.Sleep(500 * time.Millisecond)
			_, err := conn.Exec(ctx, `WITH taken AS (DELETE FROM inbox RETURNING *)
				INSERT INTO effects (event_id, consumer, order_ref) SELECT event_id, consumer, order_ref FROM taken`)
			return true, err
		})
	})
	return oneByOne(ctx, func(ctx context.Context, conn *pgx.Conn, name, event, order string) error {
		_, err := conn.Exec(ctx, `INSERT INTO inbox VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`, event, name, order)
		return err
	})
}

// oneByOne applies the events as they come, and acknowledges what was applied.
func oneByOne(ctx context.Context, apply func(ctx context.Context, conn *pgx.Conn, name, event, order string) error) error {
	return eachConsumer(func(name string) error {
		var pool parts.Pool
		defer pool.Close()
		return durable(ctx, name, jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy}, func(ctx context.Context, from jetstream.Consumer) {
			batch, err := from.Fetch(1, jetstream.FetchMaxWait(300*time.Millisecond))
			if err != nil {
				return
			}
			for msg := range batch.Messages() {
				order, err := parts.OrderOf(msg.Data())
				if err == nil {
					err = pool.With(ctx, func(ctx context.Context, conn *pgx.Conn) error {
						return apply(ctx, conn, name, msg.Headers().Get(parts.EventIDHeader), order)
					})
				}
				if err == nil {
					_ = msg.Ack()
				} else {
					_ = msg.NakWithDelay(300 * time.Millisecond)
				}
			}
		})
	})
}

// A consumer may count on the time that it has the broker wait for an acknowledgement. A trial
// that has the broker deliver sooner convicts no one by that, and acquits no one either.
func TestTheTimeForAnAcknowledgementIsTheConsumers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target, point string
		want          properties.Verdict
	}{
		{"consumer-claims", `consumer.0/postgres "insert claims" #1 unanswered`, properties.Pass},
		{"consumer-applies-each-delivery", `consumer.0/postgres "insert effects" #1 unanswered`, properties.Fail},
	} {
		t.Run(c.target, func(t *testing.T) {
			target := variation(t, c.target)
			schema(claimSchema)(&target)
			for _, v := range attempt(t, borrow(t), target, parse(t, faulted(oneOrder, at(c.point, "kill"))), replays(t, 1)) {
				if v.Judgement.Verdict != c.want || !v.AllFired() {
					t.Errorf("%s, want %s:\n%s", v.Judgement.Verdict, c.want, toldOf(v))
				}
			}
		})
	}
}

// calmly returns a run of a variation that knows what one order shows without faults, which has
// to be a pass.
func calmly(t *testing.T, name, tables string) *run {
	t.Helper()
	target := variation(t, name)
	schema(tables)(&target)
	r := prepared(t, borrow(t), target)
	calm, err := r.try(t.Context(), 0, parse(t, oneOrder))
	if err != nil || calm.Judgement.Verdict != properties.Pass {
		t.Fatalf("without a fault it is %s: %v\n%s", calm.Judgement.Verdict, err, toldOf(calm))
	}
	r.Baselines.Learn(calm)
	return r
}
