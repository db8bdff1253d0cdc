package e2e

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func jetStreamVariations() []targets.Target {
	reference := polling.Target()
	vary := func(name, role string, run targets.RoleFunc) targets.Target {
		t := reference
		t.Name, t.Relay.Replicas, t.Go = name, 1, maps.Clone(t.Go)
		t.Go[role] = run
		return t
	}
	const effect = `INSERT INTO effects (event_id, consumer, order_ref) SELECT $1, $2, $3`
	return []targets.Target{
		vary("relay-marks-inside-an-atomic-batch", targets.RoleRelay, batcher{marksEarly: true}.run),
		vary("relay-marks-after-an-atomic-batch", targets.RoleRelay, batcher{}.run),
		vary("relay-marks-inside-a-fast-batch", targets.RoleRelay, batcher{fast: true, marksEarly: true}.run),
		vary("relay-marks-after-a-fast-batch", targets.RoleRelay, batcher{fast: true}.run),
		vary("consumer-backs-off", targets.RoleConsumer, backOff(effect, 0)),
		vary("consumer-backs-off-and-knows-repeats", targets.RoleConsumer,
			backOff(effect+` WHERE NOT EXISTS (SELECT FROM effects WHERE event_id = $1 AND consumer = $2)`, 0)),
		vary("consumer-puts-off", targets.RoleConsumer, backOff(effect, 18*time.Second)),
	}
}

// batcher publishes each event twice in its own batch, so that every batch has a start, a middle and an end. With
// marksEarly it has a bug: it marks the row when the start is answered.
type batcher struct{ fast, marksEarly bool }

func (b batcher) run(ctx context.Context) error {
	conn, _, err := dialJetStream()
	if err != nil {
		return err
	}
	defer conn.Close()
	return parts.Loop(ctx, func(ctx context.Context, db parts.Conn) (bool, error) {
		var event string
		m := nats.NewMsg(os.Getenv(targets.EnvTopic))
		err := db.QueryRow(ctx, `SELECT event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 1`).Scan(&event, &m.Data)
		if errors.Is(err, pgx.ErrNoRows) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		m.Header.Set(parts.EventIDHeader, event)
		return true, b.send(conn, m, func() error {
			_, err := db.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE event_id = $1`, event)
			return err
		})
	})
}

func (b batcher) send(conn *nats.Conn, m *nats.Msg, mark func() error) error {
	id := rand.Text()
	answers, err := conn.SubscribeSync("_INBOX." + id + ".>")
	if err != nil {
		return err
	}
	defer func() { _ = answers.Unsubscribe() }()
	if b.fast && b.marksEarly { // the stream refuses the batch, but only after it has answered the start
		m.Header.Set(jetstream.ExpectedLastSeqHeader, "1000")
	}
	for i, operation := range []int{0, 1, 3} {
		m.Reply = fmt.Sprintf("_INBOX.%s.2.ok.%d.%d", id, i+1, operation)
		if b.fast {
			m.Reply += ".$FI"
		} else {
			m.Header.Set("Nats-Batch-Id", id)
			m.Header.Set("Nats-Batch-Sequence", strconv.Itoa(i+1))
			if operation == 3 {
				m.Header.Set("Nats-Batch-Commit", "eob")
			}
		}
		if err := conn.PublishMsg(m); err != nil {
			return err
		}
		if i == 0 {
			if _, err = answers.NextMsg(time.Second); err == nil && b.marksEarly {
				err = mark()
			}
			if err != nil {
				return err
			}
		}
	}
	for {
		answer, err := answers.NextMsg(time.Second)
		if err != nil {
			return err
		}
		var end struct{ Count int }
		if json.Unmarshal(answer.Data, &end) == nil && end.Count == 2 {
			return mark()
		}
	}
}

// backOff ignores the first delivery of an event, as after a transient error, so that the broker's backoff
// redelivers it. The second backoff step is longer than a trial normally waits. If delay is set, the consumer
// instead rejects the first delivery with that delay.
func backOff(apply string, delay time.Duration) targets.RoleFunc {
	config := jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy, BackOff: []time.Duration{50 * time.Millisecond, 3 * time.Second}}
	if delay > 0 {
		config.BackOff, config.AckWait = nil, 5*time.Second
	}
	return func(ctx context.Context) error {
		return eachConsumer(func(name string) error {
			var pool parts.ConnPool
			defer pool.Close()
			return consumeDurably(ctx, name, config, func(ctx context.Context, from jetstream.Consumer) {
				msg, err := from.Next(jetstream.FetchMaxWait(300 * time.Millisecond))
				if err != nil {
					return
				}
				if meta, err := msg.Metadata(); err != nil || meta.NumDelivered == 1 {
					if delay > 0 {
						_ = msg.NakWithDelay(delay)
					}
					return
				}
				order, _ := parts.OrderOf(msg.Data())
				if pool.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
					_, err := conn.Exec(ctx, apply, msg.Headers().Get(parts.EventIDHeader), name, order)
					return err
				}) == nil {
					_ = msg.Ack()
				}
			})
		})
	}
}

// wantOnlyViolation checks that a trial violates only the property, and that its judgement contains the text. If
// property is empty, the trial must pass.
func wantOnlyViolation(t *testing.T, v triage.Trial, property, reported string) {
	t.Helper()
	want := properties.Fail
	if property == "" {
		want = properties.Pass
	}
	if v.Judgement.Verdict != want || !slices.Equal(triage.ViolatedProperties(v.Judgement), strings.Fields(property)) || !strings.Contains(judgementText(v), reported) {
		t.Errorf("%s, want %s %s with %q:\n%s", v.Judgement.Verdict, want, property, reported, judgementText(v))
	}
}
