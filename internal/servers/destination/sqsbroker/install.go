package sqsbroker

import (
	"context"
	"errors"

	"github.com/outboxtest/outboxtest/internal/servers/destination/java"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// javaServer describes the ElasticMQ that the harness downloads.
func javaServer() java.Server {
	return java.Server{
		Name: "ElasticMQ", RecordLoadedClasses: recordLoadedClasses,
		Jars:                   []java.Jar{{Group: "org.elasticmq", Artifact: "elasticmq-server_2.13", Version: "1.7.1"}},
		AlternativeSetupAdvice: "or give the URL of an SQS emulator: sqs://host:port",
	}
}

// recordLoadedClasses runs an emulator through a typical workload, so that Java records the classes that it loads. On two busy
// cores with Java 17, a start takes 3.4 s of processor time without the class archive and 1.9 s with it.
func recordLoadedClasses(ctx context.Context, in java.Installation, o server.Options, flag string) error {
	o.Log.Info("preparing the classes of ElasticMQ, once for all runs")
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	c, err := startChild(ctx, in, o, flag)
	if err != nil {
		return err
	}
	return java.StopGracefully(ctx, c.Process())
}

// runSampleWorkload sends and receives one message, so that Java loads the classes for sending and receiving.
// Otherwise the first clients would have to wait for the class loading, and would retry.
func runSampleWorkload(ctx context.Context, c *client) error {
	queue, err := c.createQueue(ctx, "exercise")
	if err != nil {
		return err
	}
	return errors.Join(
		c.do(ctx, actionSend, map[string]any{"QueueUrl": queue, "MessageBody": "exercise"}, nil),
		c.do(ctx, actionReceive, map[string]any{"QueueUrl": queue, "WaitTimeSeconds": 1}, nil),
		c.do(ctx, "GetQueueAttributes", map[string]any{"QueueUrl": queue, "AttributeNames": []string{"All"}}, nil),
		c.deleteQueue(ctx, queue))
}
