package kafkabroker

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// An idempotent producer gets each refusal as the broker's own error, and its sequence numbers stay right: the log
// has each record once, unless its error was final.
func testInjectedErrors(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	proxy, err := wiretest.StartProxy(brokers.Kafka, k.Addr(), k.Codec(), "#2 before, with NOT_ENOUGH_REPLICAS", "#4 before, with REQUEST_TIMED_OUT",
		"#6 before, with NOT_LEADER_OR_FOLLOWER", "#8 before, with UNKNOWN_SERVER_ERROR", "#9 before, with MESSAGE_TOO_LARGE")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	// The topic exists after this, so that the broker has no error of its own.
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic(), Key: []byte("k"), Value: []byte("first")})
	c := connect(t, proxy.Addr, kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }),
		kgo.ProducerBatchMaxBytes(4<<20), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for _, step := range []struct {
		value, outcomes string
		want            error
	}{
		{"a", "ok", nil},
		{"b", "NOT_ENOUGH_REPLICAS ok", nil},
		{"c", "REQUEST_TIMED_OUT ok", nil},
		{"d", "NOT_LEADER_OR_FOLLOWER ok", nil},
		{"lost", "UNKNOWN_SERVER_ERROR", kerr.UnknownServerError},
		{strings.Repeat("x", 1<<20), "MESSAGE_TOO_LARGE", kerr.MessageTooLarge}, // the request is longer than a codec reads
		{wiretest.Poison, "INVALID_RECORD", kerr.InvalidRecord},
		{"e", "ok", nil},
	} {
		err := c.ProduceSync(ctx, &kgo.Record{Topic: s.Topic(), Key: []byte("k"), Value: []byte(step.value)}).FirstErr()
		if got := proxy.Outcomes(); !errors.Is(err, step.want) || got != step.outcomes {
			t.Fatalf("%.10s: the client got %v and the proxy saw %q, want %v and %q", step.value, err, got, step.want, step.outcomes)
		}
	}
	log, err := s.Log(ctx, 1)
	var stored []string
	for _, m := range log.Messages {
		stored = append(stored, string(m.Data))
	}
	if got := strings.Join(stored, " "); err != nil || got != "first a b c d e" {
		t.Errorf("the log holds %.50q: %v", got, err)
	}
}
