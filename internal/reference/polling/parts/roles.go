package parts

import (
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/jackc/pgx/v5"
)

// TakeOrders is an app: it has place write each order of standard input, on a connection of a [Pool].
func TakeOrders(ctx context.Context, place func(context.Context, *pgx.Conn, Request) error) error {
	var db Pool
	defer db.Close()
	return Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req Request) error {
		if req.Op != OpPlace && req.Op != OpAbort {
			return fmt.Errorf("unknown op %q", req.Op)
		}
		return db.With(ctx, func(ctx context.Context, conn *pgx.Conn) error { return place(ctx, conn, req) })
	})
}

// Relay is a [Loop] during which the broker is open.
func Relay(ctx context.Context, broker *Broker, step Step) error {
	defer broker.Close()
	if err := broker.Open(); err != nil {
		return err
	}
	return Loop(ctx, step)
}

// consumers are the names under which events are applied.
func consumers() []string { return []string{"kitchen", "billing"} }

// InboxStep is a [Step] of a consumer.
type InboxStep func(ctx context.Context, conn *pgx.Conn, inbox *Inbox) (worked bool, err error)

// Consume runs [Inbox.Loop] for each consumer, side by side.
func Consume(ctx context.Context, step InboxStep) error {
	var running sync.WaitGroup
	for _, name := range consumers() {
		inbox := &Inbox{Name: name}
		running.Go(func() { _ = inbox.Loop(ctx, step) }) // it ends with ctx alone
	}
	running.Wait()
	return nil
}

// Loop is a [Loop] at whose end the inbox is closed.
func (i *Inbox) Loop(ctx context.Context, step InboxStep) error {
	defer i.Close()
	return Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) { return step(ctx, conn, i) })
}
