package roles

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/internal/manifest"
)

const (
	sqsPatience = 2 * time.Second
	// sqsHidden is how long, in seconds, a message that was received is hidden.
	sqsHidden = 2
)

// consumeSQS gives each message of all queues to apply, and deletes it then, until
// something fails. There is one trial on the server.
func consumeSQS(ctx context.Context, endpoint string, apply func(context.Context, manifest.Message) error) error {
	client := sqs.New(sqs.Options{
		BaseEndpoint: aws.String(endpoint), Region: "us-east-1", RetryMaxAttempts: 1,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: ConsumerName, SecretAccessKey: ConsumerName}, nil // an emulator takes any
		}),
	})
	for {
		queues, err := listQueues(ctx, client)
		if err != nil {
			return fmt.Errorf("list the queues: %w", err)
		}
		for _, queue := range queues {
			if err := receive(ctx, client, queue, apply); err != nil {
				return fmt.Errorf("receive from %s: %w", path.Base(queue), err)
			}
		}
		if err := sleep(ctx, resubscribeAfter); err != nil {
			return err
		}
	}
}

func listQueues(ctx context.Context, client *sqs.Client) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, sqsPatience)
	defer cancel()
	listed, err := client.ListQueues(ctx, &sqs.ListQueuesInput{})
	if err != nil {
		return nil, err
	}
	return listed.QueueUrls, nil
}

func receive(ctx context.Context, client *sqs.Client, queue string, apply func(context.Context, manifest.Message) error) error {
	ctx, cancel := context.WithTimeout(ctx, sqsPatience)
	defer cancel()
	got, err := client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
		QueueUrl: &queue, MaxNumberOfMessages: 10, VisibilityTimeout: sqsHidden, MessageAttributeNames: []string{"All"},
		MessageSystemAttributeNames: []types.MessageSystemAttributeName{types.MessageSystemAttributeNameMessageGroupId},
	})
	if err != nil {
		return err
	}
	for _, m := range got.Messages {
		read := manifest.Message{Topic: path.Base(queue), Key: m.Attributes[string(types.MessageSystemAttributeNameMessageGroupId)], Body: []byte(aws.ToString(m.Body)), Header: map[string][]string{}}
		for name, value := range m.MessageAttributes {
			read.Header[name] = []string{cmp.Or(aws.ToString(value.StringValue), string(value.BinaryValue))}
		}
		if apply(ctx, read) != nil {
			continue // it is there again when it is no longer hidden
		}
		if _, err := client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: &queue, ReceiptHandle: m.ReceiptHandle}); err != nil {
			return fmt.Errorf("delete a message: %w", err)
		}
	}
	return nil
}
