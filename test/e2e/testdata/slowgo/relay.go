// This relay has the timers of production: it polls every five seconds, and backs off up to a minute.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go"
)

const pollInterval, maxBackoff, callTimeout = 5 * time.Second, time.Minute, 10 * time.Second

type relay struct {
	db       *pgx.Conn
	stream   nats.JetStreamContext
	maxTries int
}

type event struct{ ID, Payload string }

func main() {
	maxTries := flag.Int("tries", 0, "the bug: mark an event as sent after so many failed publishes")
	flag.Parse()
	broker := must(nats.Connect(os.Getenv("OUTBOXTEST_BROKER_URL"), nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1),
		nats.ReconnectBufSize(-1), nats.PingInterval(callTimeout)))
	r := relay{stream: must(broker.JetStream()), maxTries: *maxTries}
	for pause := pollInterval; ; time.Sleep(pause) {
		if err := r.poll(); err != nil {
			pause = min(2*pause, maxBackoff)
			log.Printf("next try in %v: %v", pause, err)
		} else {
			pause = pollInterval
		}
	}
}

func (r *relay) poll() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if r.db == nil || r.db.IsClosed() {
		if r.db, err = pgx.Connect(ctx, os.Getenv("OUTBOXTEST_DATABASE_URL")); err != nil {
			return err
		}
	}
	rows, _ := r.db.Query(ctx, "SELECT id, payload FROM outbox WHERE sent_at IS NULL ORDER BY tries") // the rows carry the error
	events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[event])
	if err != nil {
		return err
	}
	for _, e := range events {
		if err := r.send(e); err != nil {
			return err
		}
	}
	return nil
}

func (r *relay) send(e event) error {
	message := &nats.Msg{Subject: os.Getenv("OUTBOXTEST_TOPIC"), Header: nats.Header{"Event-Id": {e.ID}}, Data: []byte(e.Payload)}
	if _, err := r.stream.PublishMsg(message); err != nil {
		const countTry = "UPDATE outbox SET tries = tries + 1, sent_at = CASE WHEN tries + 1 = $2 THEN now() ELSE sent_at END WHERE id = $1"
		return errors.Join(err, r.exec(countTry, e.ID, r.maxTries))
	}
	return r.exec("UPDATE outbox SET sent_at = now() WHERE id = $1", e.ID)
}

func (r *relay) exec(statement string, args ...any) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := r.db.Exec(ctx, statement, args...)
	return err
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
