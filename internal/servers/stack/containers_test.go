//go:build containers

package stack

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// The servers are those of every stack; only that they run in containers is new.
func TestContainerServers(t *testing.T) {
	g, role := startGuard(t)
	e, err := engine.Connect(t.Context(), engine.Options{RunID: "stack", Guard: g})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	for image := range strings.FieldsSeq(cmp.Or(os.Getenv("OUTBOXTEST_TEST_POSTGRES_IMAGES"), "postgres:14 postgres:17")) {
		t.Run(image, func(t *testing.T) {
			s := startStack(t, Options{
				DatabaseSource: Container, DatabaseImage: image, DatabaseSettings: map[string]string{"work_mem": "7MB"},
				BrokerSource: Container, BrokerImage: os.Getenv("OUTBOXTEST_TEST_NATS_IMAGE"), Guard: g, RoleCommand: role,
				FindEngine: func(context.Context) (*engine.Engine, error) { return e, nil },
			})
			if s.Database.Image() != image || s.BrokerImage() == "" || !s.Database.IsManaged() || !s.Broker.IsManaged() {
				t.Errorf("they run in %q and %q", s.Database.Image(), s.BrokerImage())
			}
			if err := s.Database.SetTemplate(t.Context(), schema); err != nil {
				t.Fatal(err)
			}
			testSettings(t, s.Database)
			t.Run("crashes", func(t *testing.T) { testContainedCrashes(t, s) })
		})
	}
}

func testSettings(t *testing.T, p database.Server) {
	for name, want := range map[string]string{"wal_level": "logical", "synchronous_commit": "on", "work_mem": "7MB", "fsync": "off", "max_connections": "200"} {
		var got string
		if err := fresh(t, p).Conn().QueryRow(t.Context(), "SELECT current_setting($1)", name).Scan(&got); err != nil || got != want {
			t.Errorf("%s is %q, %v, want %q", name, got, err, want)
		}
	}
}

func testContainedCrashes(t *testing.T, s *Stack) {
	db := fresh(t, s.Database)
	stream := freshStream(t, s.Broker)
	write(t, db, "INSERT INTO orders (ref) VALUES ('o1')")
	publish(t, s.Broker, stream, "m1")
	postgres, nats := s.Database.Addr(), s.Broker.Addr()
	if err := errors.Join(s.Database.Kill(), s.Broker.Kill()); err != nil {
		t.Fatal(err)
	}
	if listens(postgres) || listens(nats) {
		t.Error("a killed server takes connections")
	}
	if err := s.Check(); err == nil || !strings.Contains(err.Error(), "the container of postgres was ended by the signal: killed") ||
		!strings.Contains(err.Error(), "the container of nats was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	for range 2 { // the second time they run
		if err := errors.Join(s.Database.Restart(t.Context()), s.Broker.Restart(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	if s.Database.Addr() != postgres || s.Broker.Addr() != nats {
		t.Error("the servers moved")
	}
	var n int
	if err := db.Conn().QueryRow(t.Context(), "SELECT count(*) FROM orders").Scan(&n); err != nil || n != 1 {
		t.Errorf("%d rows after the crash, %v", n, err)
	}
	if got, err := logOf(t, stream); err != nil || len(got) != 1 {
		t.Errorf("%d messages after the crash, %v", len(got), err)
	}
	if log, err := os.ReadFile(s.Database.LogPath()); err != nil || !strings.Contains(string(log), "ready to accept connections") {
		t.Errorf("its log holds %d bytes, %v", len(log), err)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
}

func TestContainerMissing(t *testing.T) {
	g, role := startGuard(t)
	e, err := engine.Connect(t.Context(), engine.Options{RunID: "missing", Guard: g, PullPolicy: engine.PullNever})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = e.Close() }()
	for _, o := range []Options{
		{DatabaseSource: Container, DatabaseImage: "outboxtest/nothing:1"},
		{DatabaseSource: Local, BrokerSource: Container, BrokerImage: "outboxtest/nothing:1"},
		{DatabaseSource: Local, BrokerSource: Container, BrokerKind: string(brokers.SQS)},
	} {
		o.Guard, o.RoleCommand = g, role
		o.FindEngine = func(context.Context) (*engine.Engine, error) { return e, nil }
		s, err := Start(t.Context(), o)
		if err == nil {
			_ = s.Close()
		}
		if !errors.Is(err, server.ErrMissing) || !strings.Contains(err.Error(), "outboxtest/nothing:1") && !strings.Contains(err.Error(), "no image of sqs") {
			t.Errorf("got %v", err)
		}
	}
}
