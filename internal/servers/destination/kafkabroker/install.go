package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/servers/destination/java"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// kafkaHomeEnvVar is the environment variable that can point to an unpacked Kafka distribution.
const kafkaHomeEnvVar = "KAFKA_HOME"

// javaServer describes the jars that the harness downloads: Kafka itself, and a small logging library that Kafka
// needs.
//
// With Java's defaults, starting Kafka takes 10.4 s of CPU time (measured on two busy cores with Java 17). The
// simple JIT compiler and the serial garbage collector reduce the CPU time to 5.8 s. Java's archive of preloaded
// classes reduces the CPU time further to 2.5 s.
func javaServer() java.Server {
	return java.Server{
		Name: "Kafka", HomeEnvVar: kafkaHomeEnvVar, RecordLoadedClasses: recordLoadedClasses,
		Jars: []java.Jar{
			{Group: "org.apache.kafka", Artifact: "kafka_2.13", Version: "4.4.0"},
			{Group: "org.slf4j", Artifact: "slf4j-simple", Version: "1.7.36"},
		},
		AlternativeSetupAdvice: "have " + kafkaHomeEnvVar + " name an unpacked Kafka 4 in place of Maven, or give the URL of a broker: kafka://host:port",
	}
}

// recordLoadedClasses runs a broker through a typical workload, so that Java records the classes that it loads.
func recordLoadedClasses(ctx context.Context, in java.Installation, o server.Options, flag string) error {
	o.Log.Info("preparing Kafka's classes, once for all runs")
	dir, err := os.MkdirTemp(o.Dir, "kafka-train-")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	o.Dir = dir
	c, err := startChild(ctx, in, o, flag)
	if err != nil {
		return err
	}
	return errors.Join(runSampleWorkload(ctx, c.addr), java.StopGracefully(ctx, c.Process()), os.RemoveAll(dir))
}

// runSampleWorkload switches on the features, and publishes and consumes one record, so that Java loads the classes
// for all that.
func runSampleWorkload(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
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
	if err := enableFeatures(ctx, client); err != nil {
		return fmt.Errorf("switch on the features: %w", err)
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
