package postgres

import (
	"errors"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

func TestWhatARestartLoses(t *testing.T) {
	t.Parallel()
	p := startServer(t, serverOptions(t))
	shutDown := func() error {
		err := p.RequestShutdown()
		<-p.Done()
		return errors.Join(err, p.Restart(t.Context()))
	}
	crash := func() error { return p.Restart(t.Context()) }
	const insert, unsafely = "INSERT INTO orders (ref) VALUES ('o1')", "SET synchronous_commit = off; "
	for _, c := range []struct {
		name, sql string
		restart   func() error
		rows      int
		want      []loss.Loss
	}{
		{"an orderly shutdown", unsafely + insert, shutDown, 1, nil},
		{"a crash", insert, crash, 1, nil},
		{"a crash with an unlogged table", "ALTER TABLE orders SET UNLOGGED; " + insert, crash, 0, []loss.Loss{{Kind: loss.Rows, Name: "orders", IsBySetting: true}}},
		{"a crash after an asynchronous commit", unsafely + insert, crash, 0, []loss.Loss{{Kind: loss.Commits, IsBySetting: true}}}, // it ends the copying, so it is last
	} {
		db := freshDatabase(t, p)
		var startedAt time.Time
		var walWriter, rows int
		if err := db.Conn().QueryRow(t.Context(), "SELECT pg_postmaster_start_time()").Scan(&startedAt); err != nil {
			t.Fatal(err)
		}
		if len(c.want) > 0 && c.want[0].Kind == loss.Commits {
			// Nothing may write the WAL before the crash: neither the WAL writer, nor a copy or a drop of a database.
			p.template.Load().stopCopying()
			p.template.Load().copyGoroutine.Wait()
			p.dropper.pendingDrops.Wait()
			eventually(t, "the WAL writer", func() bool {
				return db.Conn().QueryRow(t.Context(), "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'").Scan(&walWriter) == nil
			})
			if err := syscall.Kill(walWriter, syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
		}
		write(t, db, c.sql)
		findLosses, err := db.TakeInventory(t.Context())
		if err := errors.Join(err, c.restart()); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		losses, err := findLosses(t.Context())
		var isNew bool
		err = errors.Join(err, db.Conn().QueryRow(t.Context(), "SELECT count(*), pg_postmaster_start_time() > $1 FROM orders", startedAt).Scan(&rows, &isNew))
		if err != nil || !isNew || rows != c.rows || !slices.Equal(losses.Losses, c.want) {
			t.Errorf("%s: the server is new: %t, has %d rows, and lost %v: %v", c.name, isNew, rows, losses, err)
		}
	}
}
