package natsbroker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// roleVariable has the test binary play the broker when it is started again.
const roleVariable = "NATSBROKER_TEST_ROLE"

func TestMain(m *testing.M) {
	if os.Getenv(roleVariable) != "" {
		if err := Main(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func options(t *testing.T) server.Options {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return server.Options{
		Dir: t.TempDir(), RunID: "test", Log: slog.New(slog.DiscardHandler),
		RoleCommand: func(name string) (argv, env []string) { return []string{exe}, []string{roleVariable + "=" + name} },
	}
}

// One server for all that can share it.
func TestNATS(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	n, err := Start(t.Context(), options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Run("streams", func(t *testing.T) { testStreams(t, n) })
	t.Run("a stream of the target's own", func(t *testing.T) { testTheirs(t, n) })
	t.Run("streams that the target adds", func(t *testing.T) { testTargetStreams(t, n) })
	t.Run("extended", func(t *testing.T) { testExtend(t, n) })
	t.Run("consumers", func(t *testing.T) { testConsumers(t, n) })
	t.Run("hasten", func(t *testing.T) { testHasten(t, n) })
	t.Run("backoff", func(t *testing.T) { testBackoff(t, n) })
	t.Run("duplicate window", func(t *testing.T) { testDuplicateWindow(t, n) })
	t.Run("clients", func(t *testing.T) { testClients(t, n) })
	t.Run("injected errors", func(t *testing.T) { testInjectedErrors(t, n) })
	t.Run("crash", func(t *testing.T) { testCrash(t, n) })
	t.Run("port taken", func(t *testing.T) { testTaken(t, n) })
	t.Run("secrets", func(t *testing.T) { testSecrets(t, n) })
	if err := n.Check(); err != nil {
		t.Error(err)
	}
}

func freshStream(t *testing.T, n *NATS, subjects ...string) *Stream {
	t.Helper()
	s, err := n.NewStream(t.Context(), broker.Layout{Topics: subjects})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Drop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s.(*Stream)
}

func messages(t *testing.T, s *Stream) ([]broker.Message, error) {
	t.Helper()
	log, err := s.Log(t.Context(), 1)
	return log.Messages, err
}

func testCrash(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	publish(t, n, s, "m1")
	pid, addr := n.Managed.(*childProcess).Process().Pid(), n.Addr()
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("a killed server is there: %v", err)
	}
	if err := n.Check(); err == nil || !strings.Contains(err.Error(), "nats was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	for range 2 { // the second time it runs
		if err := n.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := messages(t, s); err != nil || len(got) != 1 || n.Addr() != addr {
		t.Errorf("%d messages at %s after the crash, %v", len(got), n.Addr(), err)
	}
}

// A port that somebody took meanwhile is told.
func testTaken(t *testing.T, n *NATS) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	c := n.Managed.(*childProcess)
	port := c.config.Port
	c.config.Port = l.Addr().(*net.TCPAddr).Port
	if err := c.Restart(t.Context()); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("got %v", err)
	}
	c.config.Port = port
	if err := errors.Join(l.Close(), n.Restart(t.Context())); err != nil {
		t.Fatal(err)
	}
}

// testSecrets looks into the log that the tests before filled.
func testSecrets(t *testing.T, n *NATS) {
	text, err := os.ReadFile(n.Managed.(*childProcess).spec.LogPath)
	if err != nil || len(text) == 0 {
		t.Fatalf("the log: %d bytes, %v", len(text), err)
	}
	for _, secret := range []string{n.Managed.(*childProcess).config.Password, n.Managed.(*childProcess).config.SystemPassword} {
		if strings.Contains(string(text), secret) {
			t.Error("the log holds a password")
		}
	}
}

func TestWrongOptions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*server.Options)
		want   string
	}{
		"an address that cannot be read": {func(o *server.Options) { o.ExternalURL = "nats://u:hunter2@h:port" }, "write it as nats://"},
		"nobody there":                   {func(o *server.Options) { o.ExternalURL = "nats://u:hunter2@127.0.0.1:1" }, "connect to the broker at 127.0.0.1:1"},
		"no role":                        {func(o *server.Options) { o.RoleCommand = nil }, "Options.Role is not set"},
		"another program": {func(o *server.Options) {
			o.RoleCommand = func(string) ([]string, []string) { return []string{"echo", "hello"}, nil }
		}, "does not call natsbroker.Main"},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(t)
			c.change(&o)
			_, err := Start(t.Context(), o)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v", err)
			}
		})
	}
}
