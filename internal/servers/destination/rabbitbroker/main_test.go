package rabbitbroker

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// guardVariable has the test binary play the guard when it is started again.
const guardVariable = "RABBITBROKER_TEST_GUARD"

func TestMain(m *testing.M) {
	if os.Getenv(guardVariable) != "" {
		if err := proc.GuardMain(os.Stdin, os.Stdout, map[string]proc.CleanupFunc{broker.CleanupKind(brokers.RabbitMQ): server.CleanupFuncFor(Drop)}); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

func options(t *testing.T) server.Options {
	t.Helper()
	return server.Options{Dir: t.TempDir(), RunID: "test", Log: slog.New(slog.DiscardHandler)}
}

func startGuard(t *testing.T) *proc.Guard {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	g, err := proc.StartGuard(t.Context(), exe, []string{guardVariable + "=1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	})
	return g
}

// One server for all that can share it.
func TestRabbitMQ(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	o := options(t)
	o.Guard = startGuard(t)
	began := time.Now()
	r, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("RabbitMQ %s started in %v", r.Version(), time.Since(began).Round(time.Millisecond))
	t.Cleanup(func() {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
		if _, err := r.NewStream(context.Background(), broker.Layout{}); err == nil {
			t.Error("a closed broker gives a stream")
		}
	})
	t.Run("log", func(t *testing.T) { testLog(t, r) })
	t.Run("missing queue", func(t *testing.T) { testMissingQueue(t, r) })
	t.Run("extended", func(t *testing.T) { testExtend(t, r) })
	t.Run("headers", func(t *testing.T) { testHeaders(t, r) })
	t.Run("transactions", func(t *testing.T) { testTransactions(t, r) })
	t.Run("refusals", func(t *testing.T) { testRefusals(t, r) })
	t.Run("injected errors", func(t *testing.T) { testInjectedErrors(t, r) })
	t.Run("tracing ends", func(t *testing.T) { testUntraced(t, r) })
	t.Run("consumers", func(t *testing.T) { testConsumers(t, r) })
	t.Run("numbers are live", func(t *testing.T) { testLive(t, r, 10) })
	t.Run("who reads", func(t *testing.T) { testReaders(t, r) })
	t.Run("dead letters", func(t *testing.T) { testDeadLetters(t, r) })
	t.Run("delayed retries", func(t *testing.T) { testReturns(t, r) })
	t.Run("quorum queues", func(t *testing.T) { testQuorum(t, r) })
	t.Run("streams", func(t *testing.T) { testStreams(t, r) })
	t.Run("strangers", func(t *testing.T) { testStrangers(t, r) })
	t.Run("given by URL", func(t *testing.T) { testGiven(t, r) })
	t.Run("crash", func(t *testing.T) { testCrash(t, r, o.Guard) })
	t.Run("no default virtual host", func(t *testing.T) {
		if conn, err := r.dial(t.Context(), "/"); err == nil {
			t.Error("a client of / is let in, and nobody would see what it publishes there", conn.Close())
		}
	})
	t.Run("secrets", func(t *testing.T) { testSecrets(t, r) })
	if err := r.Check(); err != nil {
		t.Error(err)
	}
	t.Run("death of the harness", func(t *testing.T) { testGuarded(t, o.Guard) })
}

func freshStream(t *testing.T, b broker.Broker, l broker.Layout) *Stream {
	t.Helper()
	s, err := b.NewStream(t.Context(), l)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for range 2 { // the second time it does nothing
			if err := s.Drop(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	return s.(*Stream)
}

// client is a channel of a connection as a target has one.
func client(t *testing.T, s *Stream) *amqp.Channel {
	t.Helper()
	conn, err := amqp.Dial(s.Address("").URL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() }) // the server may be dead
	return channel(t, conn)
}

func channel(t *testing.T, conn *amqp.Connection) *amqp.Channel {
	t.Helper()
	ch, err := conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	return ch
}

// publish returns when the broker has confirmed.
func publish(t *testing.T, ch *amqp.Channel, exchange, key, data string) {
	t.Helper()
	if err := ch.Confirm(false); err != nil {
		t.Fatal(err)
	}
	m := amqp.Publishing{Body: []byte(data), DeliveryMode: amqp.Persistent}
	if err := confirmed(t, ch, exchange, key, m); err != nil {
		t.Fatal(err)
	}
}

func confirmed(t *testing.T, ch *amqp.Channel, exchange, key string, m amqp.Publishing) error {
	confirm, err := ch.PublishWithDeferredConfirmWithContext(t.Context(), exchange, key, false, false, m)
	if err != nil {
		return err
	}
	if ok, err := confirm.WaitContext(t.Context()); err != nil || !ok {
		return fmt.Errorf("confirmed: %v, %w", ok, err)
	}
	return nil
}

func logOf(t *testing.T, s *Stream, from uint64) broker.Log {
	t.Helper()
	log, err := s.Log(t.Context(), from)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func dataOf(messages []broker.Message) (all []string) {
	for _, m := range messages {
		all = append(all, string(m.Data))
	}
	return all
}
