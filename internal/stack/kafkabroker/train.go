package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/stack/java"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// flags are Java's. Measured with Java 17 on two busy cores, in seconds of processor for a
// start: 10.4 with none of them, 5.8 with the plain compiler and collector, 2.5 with the
// archive of classes too.
func (k kit) flags() []string {
	return append(java.Flags(k.classes), "-Xms64m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true")
}

// train runs a broker that does what brokers do.
func train(ctx context.Context, k kit, o server.Options, flag string) error {
	o.Log.Info("preparing Kafka's classes, once for all runs")
	dir, err := os.MkdirTemp(o.Dir, "kafka-train-")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	o.Dir = dir
	c, err := startChild(ctx, k, o, flag)
	if err != nil {
		return err
	}
	return errors.Join(exercise(ctx, c.addr), java.End(ctx, c.Process()), os.RemoveAll(dir))
}

// exercise publishes and consumes, so that the classes for it are read.
func exercise(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, server.StartPatience)
	defer cancel()
	const topic = "exercise"
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.AllowAutoTopicCreation(), kgo.DisableClientMetrics(),
		kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(topic)}).FirstErr(); err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	for {
		got := client.PollFetches(ctx)
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("consume: %w", err)
		}
		if got.NumRecords() > 0 {
			break
		}
	}
	if err := client.CommitUncommittedOffsets(ctx); err != nil {
		return fmt.Errorf("commit offsets: %w", err)
	}
	if err := client.LeaveGroupContext(ctx); err != nil {
		return fmt.Errorf("leave the group: %w", err)
	}
	_, err = kadm.NewClient(client).DeleteTopics(ctx, topic)
	return err
}
