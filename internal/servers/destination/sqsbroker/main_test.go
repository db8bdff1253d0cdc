package sqsbroker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func options(t *testing.T) server.Options {
	t.Helper()
	return server.Options{Dir: t.TempDir(), RunID: "test", Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
}

// One emulator for all that can share it.
func TestSQS(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	began := time.Now()
	s, err := Start(t.Context(), options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("ElasticMQ %s started in %v", s.Version(), time.Since(began))
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Run("log", func(t *testing.T) { testLog(t, s) })
	t.Run("fifo", func(t *testing.T) { testFIFO(t, s) })
	t.Run("scope", func(t *testing.T) { testScope(t, s) })
	t.Run("deleted twice", func(t *testing.T) { testDeletedTwice(t, s) })
	t.Run("expired receipts", func(t *testing.T) { testExpiredReceipts(t, s) })
	t.Run("receipts after a forced redelivery", func(t *testing.T) { testReceiptsAfterForcedRedelivery(t, s) })
	t.Run("query", func(t *testing.T) { testQuery(t, s) })
	t.Run("queues", func(t *testing.T) { testQueues(t, s) })
	t.Run("extended", func(t *testing.T) { testExtend(t, s) })
	t.Run("made again", func(t *testing.T) { testMadeAgain(t, s) })
	t.Run("dead letters", func(t *testing.T) { testDeadLetters(t, s) })
	t.Run("consumers", func(t *testing.T) { testConsumers(t, s) })
	t.Run("refused", func(t *testing.T) { testRefused(t, s) })
	t.Run("gone", func(t *testing.T) { testGone(t, s) })
	t.Run("proxy", func(t *testing.T) { testProxy(t, s) })
	t.Run("injected errors", func(t *testing.T) { testInjectedErrors(t, s) })
	t.Run("strangers", func(t *testing.T) { testStrangers(t, s) })
	t.Run("given", func(t *testing.T) { testGiven(t, s) })
	t.Run("crash", func(t *testing.T) { testCrash(t, s) })
	t.Run("crash while sending", func(t *testing.T) { testCrashWhileSending(t, s) })
	if err := s.Check(); err != nil {
		t.Error(err)
	}
	t.Run("death", func(t *testing.T) { testDeath(t, s) })
}

func freshStream(t *testing.T, s *SQS, topics ...string) *Stream {
	t.Helper()
	stream, err := s.NewStream(t.Context(), broker.Layout{Topics: topics})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := stream.Drop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return stream.(*Stream)
}

// connect makes a client as a target has one. It does not try again.
func connect(t *testing.T, a broker.Address, more ...func(*sqs.Options)) *sqs.Client {
	t.Helper()
	return sqs.New(sqs.Options{
		BaseEndpoint: aws.String(a.URL), Region: "us-east-1", RetryMaxAttempts: 1,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: a.User, SecretAccessKey: a.Password}, nil
		}),
	}, more...)
}

// urlOf asks for the URL of a queue, as a target does.
func urlOf(t *testing.T, c *sqs.Client, queue string) *string {
	t.Helper()
	decoded, err := c.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue})
	if err != nil {
		t.Fatal(err)
	}
	return decoded.QueueUrl
}

func publish(t *testing.T, c *sqs.Client, queue *string, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		if _, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: &body}); err != nil {
			t.Fatal(err)
		}
	}
}

// take receives n messages, for as long as a minute.
func take(t *testing.T, c *sqs.Client, queue *string, n int) []types.Message {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var all []types.Message
	for len(all) < n {
		got, err := c.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
			QueueUrl: queue, MaxNumberOfMessages: int32(min(n-len(all), 10)), WaitTimeSeconds: 5, MessageAttributeNames: []string{"All"},
		})
		if err != nil {
			t.Fatalf("%d messages of %d came: %v", len(all), n, err)
		}
		all = append(all, got.Messages...)
	}
	return all
}

func bodies(t *testing.T, s *Stream, from uint64) string {
	t.Helper()
	log, err := s.Log(t.Context(), from)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, m := range log.Messages {
		all = append(all, string(m.Data))
	}
	return strings.Join(all, " ")
}

// A broker given by URL keeps what is not ours.
func testGiven(t *testing.T, s *SQS) {
	o := options(t)
	o.ExternalURL = strings.Replace(endpointURL(s.client.addr), "http", "sqs", 1)
	given, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := given.Close(); err != nil {
			t.Error(err)
		}
	})
	if _, err := s.client.createQueue(t.Context(), "theirs"); err != nil {
		t.Fatal(err)
	}
	if _, err := given.NewStream(t.Context(), broker.Layout{Topics: []string{"theirs"}}); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("a stream on another's queue: %v", err)
	}
	stream := freshStream(t, given)
	c := connect(t, stream.Address(""))
	publish(t, c, urlOf(t, c, stream.Topic()), "a")
	publish(t, c, urlOf(t, c, "theirs"), "b")
	own, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String(stream.Topic() + "_kitchen")})
	if err != nil {
		t.Fatal(err)
	}
	publish(t, c, own.QueueUrl, "c")
	if got := bodies(t, stream, 1); got != "a c" {
		t.Errorf("the log is %q", got)
	}
	// The guard drops what is ours when the harness was killed, and nothing else.
	for name, want := range map[string]string{stream.Name(): "", "theirs": "outboxtest did not create it"} {
		err := server.CleanupFuncFor(Drop)(t.Context(), fmt.Sprintf(`{"url": %q, "name": %q}`, endpointURL(s.client.addr), name))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("undo %s: %v", name, err)
		}
	}
	existing, err := s.client.listQueueURLs(t.Context())
	if err != nil || existing["theirs"] == "" || existing[stream.Name()] != "" || existing[stream.Name()+"_kitchen"] != "" {
		t.Errorf("there are %v, %v", existing, err)
	}
	_, strangers := given.UnproxiedConnections(t.Context(), nil)
	if !errors.Is(given.Kill(), server.ErrNotManaged) || !errors.Is(given.Restart(t.Context()), server.ErrNotManaged) || !errors.Is(strangers, server.ErrUnknown) || given.Check() != nil {
		t.Error("a given broker is treated as ours")
	}
}

func TestWrongURL(t *testing.T) {
	for address, want := range map[string]string{
		"sqs://h:port":           "write it as sqs://",
		"sqs://u:hunter2@h:9324": "write it as sqs://",
		"sqs://127.0.0.1:1":      "ask the broker at 127.0.0.1:1",
	} {
		o := options(t)
		o.ExternalURL = address
		if _, err := Start(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

// What is missing is told with its mend.
func TestMissing(t *testing.T) {
	java, err := exec.LookPath("java")
	if err != nil {
		t.Fatal(err)
	}
	alone := t.TempDir()
	if err := os.Symlink(java, filepath.Join(alone, "java")); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{t.TempDir(): `exec: "java"`, alone: `exec: "mvn"`} {
		t.Setenv("PATH", path)
		t.Setenv("JAVA_HOME", "")
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		_, err := Start(t.Context(), options(t))
		if missing, ok := errors.AsType[*server.MissingError](err); !ok || !strings.Contains(err.Error(), want) || missing.Fix == "" {
			t.Errorf("got %v", err)
		}
	}
}
