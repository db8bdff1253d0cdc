//go:build whole

package e2e

import (
	"context"
	"errors"
	"maps"
	"os"
	"strings"
	"sync/atomic"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// wholeVariations returns the targets that only "make whole" needs.
func wholeVariations() (list []targets.Target) {
	reference := polling.Target()
	list = append(list, appRelays("app-relays-old-rows", publishOldRows))
	for _, v := range []struct {
		name, role string
		run        targets.RoleFunc
	}{
		{"relay-stops-when-cancelled", targets.RoleRelay, relayUntil(isCancellation)},
		{"relay-stops-at-a-refused-login", targets.RoleRelay, relayUntil(isRefusedLogin)},
		{"relay-stops-at-a-wrong-password", targets.RoleRelay, relayUntil(isWrongPassword)},
		{"relay-waits-for-old-rows", targets.RoleRelay, publishOldRows},
		{"relay-skips-client-errors", targets.RoleRelay, markDespite(isClientError, publishAsBatch)},
		{"relay-skips-invalid-messages", targets.RoleRelay, markDespite(isInvalidMessage, publishAsBatch)},
		{"relay-accepts-too-few-replicas", targets.RoleRelay, markDespite(lacksReplicas, (*parts.Broker).Publish)},
		{"relay-waits-for-its-replicas", targets.RoleRelay, markDespite(func(error) bool { return false }, (*parts.Broker).Publish)},
		{"relay-keeps-a-closed-channel", targets.RoleRelay, relayToRabbit(keepsClosedChannel)},
		{"relay-stays-blocked", targets.RoleRelay, relayToRabbit(staysBlocked)},
		{"relay-reconnects-only-when-told", targets.RoleRelay, relayToRabbit(reconnectsOnlyWhenTold)},
		{"relay-recovers-its-channel", targets.RoleRelay, relayToRabbit(noRabbitBug)},
		{"app-names-its-statements", targets.RoleApp, placeInMode(pgx.QueryExecModeCacheStatement)},
		{"app-names-no-statement", targets.RoleApp, placeInMode(pgx.QueryExecModeExec)},
		{"consumer-names-its-statement", targets.RoleConsumer, applyByStatement(true)},
		{"consumer-names-no-statement", targets.RoleConsumer, applyByStatement(false)},
		{"consumer-may-subscribe-late", targets.RoleConsumer, func(ctx context.Context) error {
			return subscribeAfterCheck(ctx, func() { time.Sleep(15 * time.Second) })
		}},
		{"consumer-may-never-subscribe", targets.RoleConsumer, func(ctx context.Context) error {
			return subscribeAfterCheck(ctx, func() { <-ctx.Done() })
		}},
		{"jobs-are-worked-off", targets.RoleRelay, workOffJobs(noJobQueueBug)},
		{"jobs-stay-claimed", targets.RoleRelay, workOffJobs(keepsClaimsForEver)},
		{"jobs-stop-at-a-failed-mark", targets.RoleRelay, workOffJobs(stopsAtAFailedMark)},
		{"app-commits-together", targets.RoleApp, placeByStatements("BEGIN", "ORDER", "EVENT", "COMMIT", "UPDATE orders SET customer = customer")},
		{"app-commits-the-event-later", targets.RoleApp, placeByStatements("ORDER", "EVENT")},
		{"app-commits-the-event-earlier", targets.RoleApp, placeByStatements("EVENT", "ORDER")},
		{"app-rolls-back-a-second-event", targets.RoleApp, placeByStatements("BEGIN", "ORDER", "EVENT", "COMMIT", "BEGIN", "EVENT", "ROLLBACK")},
		{"app-ignores-a-failed-event", targets.RoleApp, placeByStatements("BEGIN", "ORDER", "EVENT", "COMMIT", "INSERT INTO outbox (event_id) VALUES (NULL)")},
		{"app-retries-a-rolled-back-step", targets.RoleApp, placeByStatements("BEGIN", "EVENT", "ROLLBACK", "BEGIN", "ORDER", "EVENT", "COMMIT")},
	} {
		t := reference
		t.Name, t.Relay.Replicas, t.Go = v.name, 1, maps.Clone(t.Go)
		t.Go[v.role] = v.run
		list = append(list, t)
	}
	return append(list, destinationVariations()...)
}

// relayUntil connects again after every error, except one that isFatal selects. That error ends the polling, but not
// the process.
func relayUntil(isFatal func(error) bool) targets.RoleFunc {
	const pause = 50 * time.Millisecond
	return func(ctx context.Context) error {
		var broker parts.Broker
		defer broker.Close()
		for ; ctx.Err() == nil; time.Sleep(pause) {
			conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
			if err == nil {
				for ; err == nil; time.Sleep(pause) {
					err = publishPending(ctx, conn, broker.Publish)
				}
				_ = conn.Close(ctx) // the connection may be broken already
			}
			if isFatal(err) {
				<-ctx.Done()
			}
		}
		return nil
	}
}

func sqlStateOf(err error) faults.Refusal {
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok {
		return faults.Refusal(pgErr.Code)
	}
	return ""
}

// isCancellation takes 57014 for the relay's own shutdown, because some drivers report a cancelled context that way.
// A statement timeout has the same code.
func isCancellation(err error) bool { return sqlStateOf(err) == faults.QueryCanceled }

// isRefusedLogin takes any answer to a login for a mistake in the settings, unless the server is starting or ending.
func isRefusedLogin(err error) bool {
	state := sqlStateOf(err)
	return errors.As(err, new(*pgconn.ConnectError)) && state != "" && !strings.HasPrefix(string(state), "57P")
}

func isWrongPassword(err error) bool { return sqlStateOf(err) == "28P01" }

// publishOldRows leaves each row in the outbox for a second.
func publishOldRows(ctx context.Context) error {
	const oldRows = `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL AND created_at < now() - interval '1 second' ORDER BY id`
	var broker parts.Broker
	return parts.RunRelay(ctx, &broker, func(ctx context.Context, conn parts.Conn) (bool, error) {
		return publishQueriedRows(ctx, conn, &broker, oldRows)
	})
}

// markDespite retries every failed publish, except after an error that isFinal selects. It then marks the row.
func markDespite(isFinal func(error) bool, publish func(*parts.Broker, context.Context, string, []byte) error) targets.RoleFunc {
	return func(ctx context.Context) error {
		var broker parts.Broker
		return parts.RunRelay(ctx, &broker, func(ctx context.Context, conn parts.Conn) (bool, error) {
			return false, publishPending(ctx, conn, func(ctx context.Context, eventID string, data []byte) error {
				if err := publish(&broker, ctx, eventID, data); err != nil && !isFinal(err) {
					return err
				}
				return nil
			})
		})
	}
}

// publishAsBatch sends a batch of one event, so that SQS can refuse the request or the entry.
func publishAsBatch(broker *parts.Broker, ctx context.Context, eventID string, data []byte) error {
	refused, err := broker.PublishAll(ctx, []parts.Event{{ID: eventID, Payload: data}})
	if len(refused) > 0 {
		return errors.New("the broker refused the entry")
	}
	return err
}

// isClientError follows the rule that a request with a status of 4xx is never repeated. SQS throttles with such a status.
func isClientError(err error) bool {
	response, ok := errors.AsType[*awshttp.ResponseError](err)
	return ok && response.HTTPStatusCode()/100 == 4
}

func isInvalidMessage(err error) bool {
	apiErr, ok := errors.AsType[smithy.APIError](err)
	return ok && apiErr.ErrorCode() == "InvalidParameterValue"
}

// lacksReplicas assumes that the leader has the record, and that a retry would only duplicate it. That is true only of the
// second error.
func lacksReplicas(err error) bool {
	return errors.Is(err, kerr.NotEnoughReplicas) || errors.Is(err, kerr.NotEnoughReplicasAfterAppend)
}

// rabbitBug is a mistake in how a [rabbitPublisher] recovers.
type rabbitBug int

const (
	noRabbitBug rabbitBug = iota
	// keepsClosedChannel watches only the connection, which stays open when the broker closes the channel.
	keepsClosedChannel
	// staysBlocked goes on waiting for connection.unblocked after it has replaced the blocked connection.
	staysBlocked
	// reconnectsOnlyWhenTold takes a connection that ends without the broker's connection.close for its own shutdown.
	reconnectsOnlyWhenTold
)

// rabbitPublisher publishes on one long-lived channel with confirms, and pauses while the broker blocks it.
type rabbitPublisher struct {
	bug       rabbitBug
	conn      *amqp.Connection
	channel   *amqp.Channel
	returned  chan amqp.Return
	closed    chan *amqp.Error
	isBlocked *atomic.Bool
	hasEnded  bool
}

func relayToRabbit(bug rabbitBug) targets.RoleFunc {
	return func(ctx context.Context) error {
		p := rabbitPublisher{bug: bug, isBlocked: new(atomic.Bool)}
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
			if err := p.reconnectIfClosed(); err != nil {
				return false, err
			}
			return false, publishPending(ctx, conn, p.publish)
		})
	}
}

// reconnectIfClosed replaces the connection if it or its channel is closed.
func (p *rabbitPublisher) reconnectIfClosed() error {
	if p.conn != nil {
		if !p.conn.IsClosed() && (!p.channel.IsClosed() || p.bug == keepsClosedChannel) {
			return nil
		}
		p.disconnect()
		reason := <-p.closed // nil if the publisher has closed the connection itself
		p.conn, p.hasEnded = nil, p.bug == reconnectsOnlyWhenTold && reason != nil && !reason.Server
	}
	if p.hasEnded {
		return errors.New("the publisher has been shut down")
	}
	return p.connect()
}

func (p *rabbitPublisher) connect() error {
	conn, err := amqp.Dial(os.Getenv(targets.EnvBrokerURL))
	if err != nil {
		return err
	}
	if p.channel, err = conn.Channel(); err == nil {
		err = p.channel.Confirm(false)
	}
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	p.conn, p.closed, p.returned = conn, conn.NotifyClose(make(chan *amqp.Error, 1)), p.channel.NotifyReturn(make(chan amqp.Return, 1))
	if p.bug != staysBlocked {
		p.isBlocked = new(atomic.Bool)
	}
	isBlocked, notices := p.isBlocked, conn.NotifyBlocked(make(chan amqp.Blocking, 1))
	go func() {
		for notice := range notices {
			isBlocked.Store(notice.Active)
		}
	}()
	return nil
}

// disconnect does not wait long, because a blocked connection gets no answer.
func (p *rabbitPublisher) disconnect() {
	_ = p.conn.CloseDeadline(time.Now().Add(100 * time.Millisecond))
}

func (p *rabbitPublisher) publish(ctx context.Context, eventID string, data []byte) error {
	if p.isBlocked.Load() {
		return errors.New("the broker has blocked the connection")
	}
	ctx, cancel := context.WithTimeout(ctx, parts.BatchTimeout)
	defer cancel()
	message := amqp.Publishing{Headers: amqp.Table{parts.EventIDHeader: eventID}, DeliveryMode: amqp.Persistent, Body: data}
	confirm, err := p.channel.PublishWithDeferredConfirmWithContext(ctx, os.Getenv(targets.EnvTopic), "orders", true, false, message)
	if err != nil {
		return err
	}
	switch isConfirmed, err := confirm.WaitContext(ctx); {
	case err != nil:
		p.disconnect()
		return err
	case len(p.returned) > 0:
		return errors.New((<-p.returned).ReplyText)
	case !isConfirmed:
		return errors.New("the broker did not confirm the event")
	}
	return nil
}

// placeInMode writes an order and its event in the given mode of pgx. The default mode prepares named statements.
func placeInMode(mode pgx.QueryExecMode) targets.RoleFunc {
	const place = `WITH placed AS (INSERT INTO orders (ref, customer) VALUES ($1, $2)) INSERT INTO outbox (event_id, payload) VALUES ($3, $4)`
	return func(ctx context.Context) error {
		return parts.ServeOrders(ctx, func(ctx context.Context, conn parts.Conn, req parts.Request) error {
			tx, err := conn.Begin(ctx)
			if err != nil {
				return err
			}
			event := req.Event()
			if _, err := tx.Exec(ctx, place, mode, req.Order, req.Customer, event.ID, string(event.Payload)); err != nil || req.Op == parts.OpAbort {
				return errors.Join(err, tx.Rollback(ctx))
			}
			return tx.Commit(ctx)
		})
	}
}

// applyByStatement records and applies each event with one statement. If isNamed is true, it prepares that statement once
// for each connection. It drops an event after an error in the SQL itself, which no retry should be able to fix.
func applyByStatement(isNamed bool) targets.RoleFunc {
	const apply = `WITH fresh AS (INSERT INTO deduplication (event_id, consumer) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING *)
		INSERT INTO effects (event_id, consumer, order_ref) SELECT event_id, consumer, $3 FROM fresh`
	return func(ctx context.Context) error {
		return parts.Consume(ctx, func(ctx context.Context, conn parts.Conn, inbox *parts.Inbox) (bool, error) {
			msg, order, err := inbox.NextOrder(ctx)
			if err != nil || msg == nil {
				return true, err
			}
			statement := apply
			if isNamed {
				statement = "apply"
				_, err = conn.(*pgx.Conn).Prepare(ctx, statement, apply) // pgx does nothing if the connection has prepared it before
			}
			if err == nil {
				_, err = conn.Exec(ctx, statement, msg.EventID(), inbox.Name, order)
			}
			if state := string(sqlStateOf(err)); strings.HasPrefix(state, "26") || strings.HasPrefix(state, "42") {
				return true, errors.Join(err, msg.Drop())
			} else if err != nil {
				return true, errors.Join(err, msg.Nak())
			}
			return true, msg.Ack()
		})
	}
}

// subscribeAfterCheck is a consumer whose part for billing checks the database before it subscribes, and backs off if that fails.
func subscribeAfterCheck(ctx context.Context, backOff func()) error {
	return eachConsumer(func(name string) error {
		if name == "billing" {
			checking, done := context.WithCancel(ctx)
			_ = parts.Loop(checking, func(ctx context.Context, conn parts.Conn) (bool, error) {
				defer done()
				if _, err := conn.Exec(ctx, "SELECT 1 FROM pg_class LIMIT 1"); err != nil {
					backOff()
				}
				return false, nil
			})
		}
		c := &concurrentConsumer{name: name}
		defer c.pool.Close()
		return consumeDurably(ctx, name, jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy}, c.consume)
	})
}
