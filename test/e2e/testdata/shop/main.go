// Command shop takes orders by HTTP, writes each with an event in one transaction, and
// publishes the events from a goroutine of its own. It knows its servers as a compose
// file tells them. "shop relay" only publishes; "shop orders" makes the tables and takes
// orders as JSON lines.
package main

import (
	"bufio"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	poll = 20 * time.Millisecond
	// patience is how long the broker may take to confirm an event.
	patience = 500 * time.Millisecond
)

//go:embed schema.sql
var schema string

func main() {
	switch strings.Join(os.Args[1:], " ") {
	case "relay":
		relay()
	case "orders":
		takeLines()
	default:
		go relay()
		serve()
	}
}

func serve() {
	http.HandleFunc("POST /orders", func(w http.ResponseWriter, r *http.Request) {
		var order struct{ Ref string }
		if err := json.NewDecoder(r.Body).Decode(&order); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if err := place(r.Context(), order.Ref, nil); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.WriteHeader(http.StatusCreated)
	})
	log.Print("listening")
	log.Fatal(http.ListenAndServe(":8000", nil))
}

// takeLines speaks the protocol of docs/reference/stdio.md.
func takeLines() {
	ctx := context.Background()
	db, err := connect(ctx)
	if err == nil {
		_, err = db.Exec(ctx, schema)
	}
	if err != nil {
		log.Fatal(err)
	}
	db.Close(ctx)
	log.Print("the tables are there")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var r struct {
			ID        int
			Op, Order string
		}
		err := json.Unmarshal(in.Bytes(), &r)
		if err == nil {
			var last error
			if r.Op == "abort" {
				last = errors.New("as asked")
			}
			err = place(ctx, r.Order, last)
		}
		fmt.Printf("{\"id\":%d,\"ok\":%t}\n", r.ID, err == nil)
	}
}

// connect finds the database in a variable, or in a file that a variable names.
func connect(ctx context.Context) (*pgx.Conn, error) {
	url := os.Getenv("DATABASE_URL")
	if name := os.Getenv("DATABASE_URL_FILE"); name != "" {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		url = string(text)
	}
	return pgx.Connect(ctx, url)
}

// place rolls back when last is an error.
func place(ctx context.Context, ref string, last error) error {
	db, err := connect(ctx)
	if err != nil {
		return err
	}
	defer db.Close(ctx)
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `INSERT INTO orders (ref) VALUES ($1)`, ref); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `INSERT INTO outbox (ref) VALUES ($1)`, ref)
		return errors.Join(err, last)
	})
}

// relay never gives up: what is not sent is sent when the servers are back.
func relay() {
	ctx := context.Background()
	for ; ; time.Sleep(poll) {
		if err := publish(ctx); err != nil {
			log.Print(err)
		}
	}
}

// publish works until something fails.
func publish(ctx context.Context) error {
	db, err := connect(ctx)
	if err != nil {
		return err
	}
	defer db.Close(ctx)
	conn, err := nats.Connect(os.Getenv("NATS_URL"))
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	for ; ; time.Sleep(poll) {
		rows, err := db.Query(ctx, `SELECT id::text, ref FROM outbox WHERE sent_at IS NULL ORDER BY at`)
		if err != nil {
			return err
		}
		type event struct{ ID, Ref string }
		events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[event])
		if err != nil {
			return err
		}
		for _, e := range events {
			message := nats.NewMsg("orders.placed")
			message.Header.Set("Event-Id", e.ID)
			message.Data, _ = json.Marshal(map[string]string{"order": e.Ref}) // two texts always encode
			confirming, cancel := context.WithTimeout(ctx, patience)
			_, err := js.PublishMsg(confirming, message)
			cancel()
			if err != nil {
				return err
			}
			if _, err := db.Exec(ctx, `UPDATE outbox SET sent_at = now() WHERE id = $1`, e.ID); err != nil {
				return err
			}
		}
	}
}
