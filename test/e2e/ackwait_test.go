package e2e

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

const claimSchema = `CREATE TABLE claims (event_id text, consumer text, until timestamptz, done bool DEFAULT false, PRIMARY KEY (event_id, consumer))`

// claimThenApply claims an event for less time than the broker's ack wait, and acknowledges duplicates that arrive
// meanwhile. This is correct: if the claim's owner dies, the broker redelivers the owner's message after the claim
// has expired.
func claimThenApply(ctx context.Context) error {
	return consumeOneByOne(ctx, func(ctx context.Context, conn parts.Conn, name, event, order string) error {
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

// claimForEver has a bug: its claims never expire. It rejects an event that another process has claimed, even if
// that process is dead.
func claimForEver(ctx context.Context) error {
	return consumeOneByOne(ctx, func(ctx context.Context, conn parts.Conn, name, event, order string) error {
		if _, err := conn.Exec(ctx, `INSERT INTO claims VALUES ($1, $2)`, event, name); err != nil {
			return err
		}
		_, err := conn.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`, event, name, order)
		return err
	})
}

// applyEachDelivery has a bug: it does not detect duplicates.
func applyEachDelivery(ctx context.Context) error {
	return consumeOneByOne(ctx, func(ctx context.Context, conn parts.Conn, name, event, order string) error {
		_, err := conn.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`, event, name, order)
		return err
	})
}

const inboxSchema = `CREATE TABLE inbox (event_id text, consumer text, order_ref text, PRIMARY KEY (event_id, consumer))`

// applyFromInbox stores events in an inbox table, and applies and deletes the rows twice a second. Its bug: it cannot
// detect a duplicate of a deleted row.
func applyFromInbox(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var applying sync.WaitGroup
	defer applying.Wait()
	defer cancel()
	// A redelivery that came before the first round would still find its row, and hide the bug.
	firstRound, endFirstRound := context.WithCancel(ctx)
	applying.Go(func() {
		_ = parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) { // returns only when ctx ends
			defer endFirstRound()
			time.Sleep(500 * time.Millisecond)
			_, err := conn.Exec(ctx, `WITH taken AS (DELETE FROM inbox RETURNING *)
				INSERT INTO effects (event_id, consumer, order_ref) SELECT event_id, consumer, order_ref FROM taken`)
			return true, err
		})
	})
	<-firstRound.Done()
	return consumeOneByOne(ctx, func(ctx context.Context, conn parts.Conn, name, event, order string) error {
		_, err := conn.Exec(ctx, `INSERT INTO inbox VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`, event, name, order)
		return err
	})
}

// consumeOneByOne applies events one at a time, and acknowledges each event after it is applied.
func consumeOneByOne(ctx context.Context, apply func(ctx context.Context, conn parts.Conn, name, event, order string) error) error {
	return eachConsumer(func(name string) error {
		var pool parts.ConnPool
		defer pool.Close()
		return consumeDurably(ctx, name, jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy}, func(ctx context.Context, from jetstream.Consumer) {
			batch, err := from.Fetch(1, jetstream.FetchMaxWait(300*time.Millisecond))
			if err != nil {
				return
			}
			for msg := range batch.Messages() {
				order, err := parts.OrderOf(msg.Data())
				if err == nil {
					err = pool.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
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

// A consumer may rely on the ack wait that it configures. A trial that forces an earlier redelivery must neither
// fail a correct consumer nor pass a broken one.
func TestForcedRedeliveryRespectsTheAckWait(t *testing.T) {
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
			addSchema(claimSchema)(&target)
			for _, v := range runTrials(t, borrowSession(t), target, parseScenario(t, withFaults(oneOrder, faultAt(c.point, "kill"))), replayCount(t, 1)) {
				if v.Judgement.Verdict != c.want || !v.AllFaultsFired() {
					t.Errorf("%s, want %s:\n%s", v.Judgement.Verdict, c.want, judgementText(v))
				}
			}
		})
	}
}

// runWithBaseline returns a run of a variation that has learned its baseline from a fault-free trial of one order. That
// trial must pass.
func runWithBaseline(t *testing.T, name, tables string) *run {
	t.Helper()
	target := variation(t, name)
	addSchema(tables)(&target)
	r := prepareRun(t, borrowSession(t), target)
	faultFree, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	if err != nil || faultFree.Judgement.Verdict != properties.Pass {
		t.Fatalf("without a fault it is %s: %v\n%s", faultFree.Judgement.Verdict, err, judgementText(faultFree))
	}
	r.Baselines.AddFaultFreeTrial(faultFree)
	return r
}
