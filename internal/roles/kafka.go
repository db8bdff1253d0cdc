package roles

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/manifest"
)

const (
	kafkaTimeout = time.Second
	// kafkaLook is how often the client looks for topics that the target has made.
	kafkaLook = 500 * time.Millisecond
)

// consumeKafka gives each record of all topics to apply until something fails, and
// commits it then. There is one broker with one trial on it.
func consumeKafka(ctx context.Context, url string, apply func(context.Context, manifest.Message) error) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.TrimPrefix(url, "kafka://")),
		kgo.ConsumerGroup(ConsumerName), kgo.ConsumeRegex(), kgo.ConsumeTopics(`^[^_].*`), // those of Kafka itself begin with __
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(kafkaTimeout), kgo.HeartbeatInterval(kafkaTimeout/5), kgo.RebalanceTimeout(kafkaTimeout),
		kgo.DialTimeout(kafkaTimeout), kgo.RequestTimeoutOverhead(kafkaTimeout), kgo.FetchMaxWait(kafkaTimeout/2),
		kgo.MetadataMinAge(kafkaLook/2), kgo.MetadataMaxAge(kafkaLook),
		kgo.RetryBackoffFn(func(int) time.Duration { return resubscribeAfter }))
	if err != nil {
		return fmt.Errorf("make a client of Kafka: %w", err)
	}
	defer client.CloseAllowingRebalance()
	for {
		fetches := client.PollRecords(ctx, 1)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		for _, r := range fetches.Records() {
			for apply(ctx, messageOf(r)) != nil {
				// Kafka delivers in order, and nothing again.
				if err := sleep(ctx, deliverAgainAfter); err != nil {
					return err
				}
			}
			if err := commit(ctx, client, r); err != nil {
				return fmt.Errorf("commit the offset: %w", err)
			}
		}
		client.AllowRebalance()
	}
}

func commit(ctx context.Context, client *kgo.Client, r *kgo.Record) error {
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	return client.CommitRecords(ctx, r)
}

func messageOf(r *kgo.Record) manifest.Message {
	m := manifest.Message{Topic: r.Topic, Key: string(r.Key), Body: r.Value}
	if len(r.Headers) > 0 {
		m.Header = map[string][]string{}
	}
	for _, h := range r.Headers {
		m.Header[h.Key] = append(m.Header[h.Key], string(h.Value))
	}
	return m
}
