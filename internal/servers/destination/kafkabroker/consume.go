package kafkabroker

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

const (
	consumerTimeout = time.Second
	// topicRefreshInterval is how often the client looks for topics that the target has created.
	topicRefreshInterval = 500 * time.Millisecond
)

// Consume runs the built-in consumer until the context ends.
func Consume(ctx context.Context, sub broker.Subscription) error {
	return broker.Resubscribe(ctx, func() error { return consume(ctx, sub) })
}

// consume reads all topics until an error occurs. It passes each record to sub.Apply and then commits the record's
// offset. Reading all topics is safe because only one trial runs on the broker.
func consume(ctx context.Context, sub broker.Subscription) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.TrimPrefix(sub.URL, "kafka://")),
		kgo.ConsumerGroup(sub.ConsumerName), kgo.ConsumeRegex(), kgo.ConsumeTopics(`^[^_].*`), // Kafka's internal topics begin with __
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(consumerTimeout), kgo.HeartbeatInterval(consumerTimeout/5), kgo.RebalanceTimeout(consumerTimeout),
		kgo.DialTimeout(consumerTimeout), kgo.RequestTimeoutOverhead(consumerTimeout), kgo.FetchMaxWait(consumerTimeout/2),
		kgo.MetadataMinAge(topicRefreshInterval/2), kgo.MetadataMaxAge(topicRefreshInterval),
		kgo.RetryBackoffFn(func(int) time.Duration { return broker.RetryDelay }))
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
			for sub.HandleMessage(ctx, messageOf(0, r)) != nil {
				// Kafka does not redeliver a single record, so the consumer retries it here.
				if err := wait.Sleep(ctx, broker.RetryDelay); err != nil {
					return err
				}
			}
			if err := commitOffset(ctx, client, r); err != nil {
				return fmt.Errorf("commit the offset: %w", err)
			}
		}
		client.AllowRebalance()
	}
}

func commitOffset(ctx context.Context, client *kgo.Client, r *kgo.Record) error {
	ctx, cancel := context.WithTimeout(ctx, consumerTimeout)
	defer cancel()
	return client.CommitRecords(ctx, r)
}
