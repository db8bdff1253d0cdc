package parts

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// sqsStartTimeout is the timeout for creating the queues when a process starts.
const sqsStartTimeout = 500 * time.Millisecond

// sqsQueues is an SQS client with the URLs of the queues that it has created.
type sqsQueues struct {
	client *sqs.Client
	topic  string

	mu                 sync.Mutex
	queueURLByConsumer map[string]string
}

func newSQSQueues(endpoint, topic string) *sqsQueues {
	return &sqsQueues{topic: topic, queueURLByConsumer: map[string]string{}, client: sqs.New(sqs.Options{
		BaseEndpoint: aws.String(endpoint), Region: "us-east-1",
		// The emulator accepts any credentials.
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "outboxtest", SecretAccessKey: "outboxtest"}, nil
		}),
		RetryMaxAttempts: 1, // the caller retries in the next iteration of its loop
	})}
}

// queueURL returns the URL of a consumer's queue, and creates the queue if it is missing.
func (q *sqsQueues) queueURL(ctx context.Context, consumer string) (string, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if url, known := q.queueURLByConsumer[consumer]; known {
		return url, nil
	}
	created, err := q.client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: aws.String(q.topic + "_" + consumer)})
	if err != nil {
		return "", fmt.Errorf("make the queue of %s: %w", consumer, err)
	}
	q.queueURLByConsumer[consumer] = aws.ToString(created.QueueUrl)
	return q.queueURLByConsumer[consumer], nil
}

// sqsClient sends each event to every consumer's queue. Each consumer needs its own queue, because SQS gives a
// message to only one receiver.
type sqsClient struct{ *sqsQueues }

// openSQS returns a client and tries to create the queues. If creating a queue fails, the first publish tries
// again.
func openSQS(endpoint, topic string) sqsClient {
	c := sqsClient{newSQSQueues(endpoint, topic)}
	ctx, cancel := context.WithTimeout(context.Background(), sqsStartTimeout)
	defer cancel()
	for _, consumer := range consumerNames() {
		if _, err := c.queueURL(ctx, consumer); err != nil {
			break
		}
	}
	return c
}

// publish returns nil when all queues have the event. After an error, some queues may have it.
func (c sqsClient) publish(ctx context.Context, eventID string, data []byte) error {
	for _, consumer := range consumerNames() {
		url, err := c.queueURL(ctx, consumer)
		if err != nil {
			return err
		}
		if _, err := c.client.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: &url, MessageBody: aws.String(string(data)), MessageAttributes: sqsEventIDAttributes(eventID)}); err != nil {
			return fmt.Errorf("send to the queue of %s: %w", consumer, err)
		}
	}
	return nil
}

// publishAll sends one batch request to each queue. SQS can refuse single events even if the request succeeds, and
// publishAll returns the ids of those events.
func (c sqsClient) publishAll(ctx context.Context, events []Event) (refused []string, err error) {
	entries := make([]types.SendMessageBatchRequestEntry, len(events))
	for i, e := range events {
		entries[i] = types.SendMessageBatchRequestEntry{Id: &events[i].ID, MessageBody: aws.String(string(e.Payload)), MessageAttributes: sqsEventIDAttributes(e.ID)}
	}
	for _, consumer := range consumerNames() {
		url, err := c.queueURL(ctx, consumer)
		if err != nil {
			return nil, err
		}
		answer, err := c.client.SendMessageBatch(ctx, &sqs.SendMessageBatchInput{QueueUrl: &url, Entries: entries})
		if err != nil {
			return nil, fmt.Errorf("send to the queue of %s: %w", consumer, err)
		}
		for _, f := range answer.Failed {
			refused = append(refused, aws.ToString(f.Id))
		}
	}
	return refused, nil
}

// sendWithoutAck publishes the event and ignores the response, because SQS always sends a response.
func (c sqsClient) sendWithoutAck(eventID string, data []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), ackTimeout)
	defer cancel()
	_ = c.publish(ctx, eventID, data)
	return nil
}

func (c sqsClient) close() {}

func sqsEventIDAttributes(eventID string) map[string]types.MessageAttributeValue {
	return map[string]types.MessageAttributeValue{EventIDHeader: {DataType: aws.String("String"), StringValue: &eventID}}
}
