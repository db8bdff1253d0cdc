package sqsbroker

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

const (
	consumerTimeout = 2 * time.Second
	// consumerVisibilitySeconds is the visibility timeout that the built-in consumer asks for.
	consumerVisibilitySeconds = 2
)

// Consume runs the built-in consumer until the context ends.
func Consume(ctx context.Context, sub broker.Subscription) error {
	return broker.Resubscribe(ctx, func() error { return consume(ctx, sub) })
}

// consume reads all queues until an error occurs. It passes each message to sub.Apply and then deletes the
// message. Reading all queues is safe because only one trial runs on the server.
func consume(ctx context.Context, sub broker.Subscription) error {
	client := sqs.New(sqs.Options{
		BaseEndpoint: aws.String(sub.URL), Region: "us-east-1", RetryMaxAttempts: 1,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: sub.ConsumerName, SecretAccessKey: sub.ConsumerName}, nil // an emulator accepts any credentials
		}),
	})
	for {
		queues, err := listQueues(ctx, client)
		if err != nil {
			return fmt.Errorf("list the queues: %w", err)
		}
		for _, queue := range queues {
			if err := consumeBatch(ctx, client, queue, sub); err != nil {
				return fmt.Errorf("receive from %s: %w", path.Base(queue), err)
			}
		}
		if err := wait.Sleep(ctx, broker.RetryDelay); err != nil {
			return err
		}
	}
}

func listQueues(ctx context.Context, client *sqs.Client) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, consumerTimeout)
	defer cancel()
	listed, err := client.ListQueues(ctx, &sqs.ListQueuesInput{})
	if err != nil {
		return nil, err
	}
	return listed.QueueUrls, nil
}

func consumeBatch(ctx context.Context, client *sqs.Client, queue string, sub broker.Subscription) error {
	ctx, cancel := context.WithTimeout(ctx, consumerTimeout)
	defer cancel()
	got, err := client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
		QueueUrl: &queue, MaxNumberOfMessages: 10, VisibilityTimeout: consumerVisibilitySeconds, MessageAttributeNames: []string{"All"},
		MessageSystemAttributeNames: []types.MessageSystemAttributeName{types.MessageSystemAttributeNameMessageGroupId},
	})
	if err != nil {
		return err
	}
	for _, m := range got.Messages {
		read := broker.Message{Topic: path.Base(queue), Key: m.Attributes[string(types.MessageSystemAttributeNameMessageGroupId)], Data: []byte(aws.ToString(m.Body)), Header: map[string][]string{}}
		for name, value := range m.MessageAttributes {
			read.Header[name] = []string{cmp.Or(aws.ToString(value.StringValue), string(value.BinaryValue))}
		}
		if sub.HandleMessage(ctx, read) != nil {
			continue // the message comes back after its visibility timeout
		}
		if _, err := client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: &queue, ReceiptHandle: m.ReceiptHandle}); err != nil {
			return fmt.Errorf("delete a message: %w", err)
		}
	}
	return nil
}
