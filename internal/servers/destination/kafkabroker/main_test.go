package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/java"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func options(t *testing.T) server.Options {
	t.Helper()
	return server.Options{Dir: t.TempDir(), RunID: "test", Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
}

// One broker for all that can share it.
func TestKafka(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	began := time.Now()
	k, err := Start(t.Context(), options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("Kafka %s started in %v", k.Version(), time.Since(began))
	t.Cleanup(func() {
		if err := k.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Run("log", func(t *testing.T) { testLog(t, k) })
	t.Run("transactions", func(t *testing.T) { testTransactions(t, k) })
	t.Run("sequences", func(t *testing.T) { testSequences(t, k) })
	t.Run("successor", func(t *testing.T) { testSuccessor(t, k) })
	t.Run("topics", func(t *testing.T) { testTopics(t, k) })
	t.Run("extended", func(t *testing.T) { testExtend(t, k) })
	t.Run("groups", func(t *testing.T) { testGroups(t, k) })
	t.Run("features", func(t *testing.T) { testFeatures(t, k) })
	t.Run("consumer protocol", func(t *testing.T) { testNewerGroup(t, k, groupKindConsumer) })
	t.Run("share group", func(t *testing.T) { testNewerGroup(t, k, groupKindShare) })
	t.Run("streams group", func(t *testing.T) { testStreamsGroup(t, k) })
	t.Run("parked", func(t *testing.T) { testParked(t, k) })
	t.Run("proxy", func(t *testing.T) { testProxy(t, k) })
	t.Run("injected errors", func(t *testing.T) { testInjectedErrors(t, k) })
	t.Run("given", func(t *testing.T) { testGiven(t, k) })
	t.Run("crash", func(t *testing.T) { testCrash(t, k, 1) })
	if err := k.Check(); err != nil {
		t.Error(err)
	}
}

func freshStream(t *testing.T, k *Kafka, topics ...string) *Stream {
	t.Helper()
	s, err := k.NewStream(t.Context(), broker.Layout{Topics: topics})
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

// connect makes a client as a target has one.
func connect(t *testing.T, addr string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(addr), kgo.DisableClientMetrics(), kgo.AllowAutoTopicCreation()}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func publish(t *testing.T, c *kgo.Client, records ...*kgo.Record) {
	t.Helper()
	if err := c.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func testCrash(t *testing.T, k *Kafka, restarts int) {
	s := freshStream(t, k)
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic(), Value: []byte("m1")})
	pid, addr := k.Managed.(*childProcess).Process().Pid(), k.Addr()
	if err := k.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("a killed broker is there: %v", err)
	}
	if err := k.Check(); err == nil || !strings.Contains(err.Error(), "kafka was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	for range restarts {
		began := time.Now()
		if err := k.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		t.Logf("restarted in %v", time.Since(began))
	}
	testFeatures(t, k)
	log, err := s.Log(t.Context(), 1)
	if err != nil || len(log.Messages) != 1 || k.Addr() != addr {
		t.Errorf("the log at %s after the crash is %+v, %v", k.Addr(), log, err)
	}
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic(), Value: []byte("m2")})
	if log, err = s.Log(t.Context(), 2); err != nil || len(log.Messages) != 1 || string(log.Messages[0].Data) != "m2" {
		t.Errorf("after the crash comes %+v, %v", log, err)
	}
}

// A broker given by URL keeps what is not ours.
func testGiven(t *testing.T, k *Kafka) {
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: "theirs", Value: []byte("x")})
	o := options(t)
	o.ExternalURL = k.URL()
	given, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := given.Close(); err != nil {
			t.Error(err)
		}
	})
	if _, err := given.NewStream(t.Context(), broker.Layout{Topics: []string{"theirs"}}); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("a stream on another's topic: %v", err)
	}
	s := freshStream(t, given)
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic(), Value: []byte("y")}, &kgo.Record{Topic: "theirs-too", Value: []byte("x")})
	log, err := s.Log(t.Context(), 1)
	if err != nil || len(log.Messages) != 1 || string(log.Messages[0].Data) != "y" {
		t.Errorf("the log is %+v, %v", log, err)
	}
	// The guard drops what is ours when the harness was killed, and nothing else.
	for name, want := range map[string]string{s.Name(): "", "theirs": "outboxtest did not create it"} {
		err := server.CleanupFuncFor(Drop)(t.Context(), fmt.Sprintf(`{"url": %q, "name": %q}`, k.URL(), name))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("undo %s: %v", name, err)
		}
	}
	admin := given.adminClient()
	if existing, err := admin.ListTopics(t.Context()); err != nil || !existing.Has("theirs") || existing.Has(s.Name()) {
		t.Errorf("there are %v, %v", existing.Names(), err)
	}
	_, strangers := given.UnproxiedConnections(t.Context(), nil)
	if !errors.Is(given.Kill(), server.ErrNotManaged) || !errors.Is(given.Restart(t.Context()), server.ErrNotManaged) || !errors.Is(strangers, server.ErrUnknown) || given.Check() != nil {
		t.Error("a given broker is treated as ours")
	}
}

func TestWrongURL(t *testing.T) {
	for address, want := range map[string]string{
		"kafka://h:port":           "write it as kafka://",
		"kafka://u:hunter2@h:9092": "without credentials",
		"kafka://127.0.0.1:1":      "connect to the broker at 127.0.0.1:1",
	} {
		o := options(t)
		o.ExternalURL = address
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		if _, err := Start(ctx, o); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", address, err)
		}
		cancel()
	}
}

// What is missing is told with its mend.
func TestMissing(t *testing.T) {
	program, err := java.Find(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ path, home, want string }{
		"nothing":      {t.TempDir(), "", `Java 17 or newer: exec: "java"`},
		"no Maven":     {filepath.Dir(program), "", `Kafka's archives by mvn: exec: "mvn"`},
		"another home": {filepath.Dir(program), t.TempDir(), "there is no kafka_2.13-*.jar"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			if c.path == filepath.Dir(program) {
				// Java alone, whatever else its folder has.
				if err := os.Symlink(program, filepath.Join(folder, "java")); err != nil {
					t.Fatal(err)
				}
			}
			t.Setenv("PATH", folder)
			t.Setenv("JAVA_HOME", "")
			t.Setenv("XDG_CACHE_HOME", t.TempDir())
			t.Setenv(kafkaHomeEnvVar, c.home)
			_, err := Start(t.Context(), options(t))
			if missing, ok := errors.AsType[*server.MissingError](err); !ok || !strings.Contains(err.Error(), c.want) || missing.Fix == "" {
				t.Errorf("got %v", err)
			}
		})
	}
}
