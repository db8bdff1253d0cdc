// This is the relay or the worker of parcels.py, on asynq. The broken twin has no retry.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/hibiken/asynq"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	ctx, redis := context.Background(), asynq.RedisClientOpt{Addr: "localhost:6379"}
	db, err := pgxpool.New(ctx, "postgres://post:post@localhost/post")
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "worker" {
		log.Fatal(asynq.NewServer(redis, asynq.Config{}).Run(asynq.HandlerFunc(func(ctx context.Context, task *asynq.Task) error {
			_, err := db.Exec(ctx, "INSERT INTO labels VALUES (($1::json->>'parcel_id')::uuid) ON CONFLICT DO NOTHING", task.Payload())
			return err
		})))
	}
	queue := asynq.NewClient(redis)
	for range time.Tick(300 * time.Millisecond) {
		if err := pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error { return relay(ctx, tx, queue) }); err != nil {
			log.Print(err)
		}
	}
}

func relay(ctx context.Context, tx pgx.Tx, queue *asynq.Client) error {
	var options []asynq.Option
	if _, err := os.Stat("broken"); err == nil {
		options = append(options, asynq.MaxRetry(0))
	}
	var payload []byte
	rows, _ := tx.Query(ctx, "DELETE FROM outbox RETURNING json_build_object('event_id', id, 'parcel_id', parcel_id)")
	_, err := pgx.ForEachRow(rows, []any{&payload}, func() error {
		_, err := queue.Enqueue(asynq.NewTask("label:print", payload), options...)
		return err
	})
	return err
}
