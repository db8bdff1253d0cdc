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

// sqsConnect bounds the first calls of a process, after which it goes on without.
const sqsConnect = 500 * time.Millisecond

// sqsQueues are clients of SQS and the queues that they have made.
type sqsQueues struct {
	client *sqs.Client
	topic  string

	mu   sync.Mutex
	urls map[string]string // by the consumer
}

func newSQSQueues(endpoint, topic string) *sqsQueues {
	return &sqsQueues{topic: topic, urls: map[string]string{}, client: sqs.New(sqs.Options{
		BaseEndpoint: aws.String(endpoint), Region: "us-east-1",
		// An emulator takes any.
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "outboxtest", SecretAccessKey: "outboxtest"}, nil
		}),
		RetryMaxAttempts: 1, // whoever asks tries again, at its next round
	})}
}

// of returns the URL of a consumer's queue, which is made if it is not there.
func (q *sqsQueues) of(ctx context.Context, consumer string) (string, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if url, known := q.urls[consumer]; known {
		return url, nil
	}
	made, err := q.client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: aws.String(q.topic + "_" + consumer)})
	if err != nil {
		return "", fmt.Errorf("make the queue of %s: %w", consumer, err)
	}
	q.urls[consumer] = aws.ToString(made.QueueUrl)
	return q.urls[consumer], nil
}

// sqsClient sends each event to every consumer's queue: what one consumer has received from a
// queue the others do not get, so each has a queue of its own.
type sqsClient struct{ *sqsQueues }

// openSQS tries to make the queues, and leaves it to the first message if that fails.
func openSQS(endpoint, topic string) sqsClient {
	c := sqsClient{newSQSQueues(endpoint, topic)}
	ctx, cancel := context.WithTimeout(context.Background(), sqsConnect)
	defer cancel()
	for _, consumer := range consumers() {
		if _, err := c.of(ctx, consumer); err != nil {
			break
		}
	}
	return c
}

// publish returns nil when all queues have the event. After an error some may.
func (c sqsClient) publish(ctx context.Context, eventID string, data []byte) error {
	for _, consumer := range consumers() {
		url, err := c.of(ctx, consumer)
		if err != nil {
			return err
		}
		if _, err := c.client.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: &url, MessageBody: aws.String(string(data)), MessageAttributes: sqsHeader(eventID)}); err != nil {
			return fmt.Errorf("send to the queue of %s: %w", consumer, err)
		}
	}
	return nil
}

// publishAll sends events with one request for each queue, and returns the ids of those that
// a queue did not take though the request succeeded.
func (c sqsClient) publishAll(ctx context.Context, events []Event) (refused []string, err error) {
	entries := make([]types.SendMessageBatchRequestEntry, len(events))
	for i, e := range events {
		entries[i] = types.SendMessageBatchRequestEntry{Id: &events[i].ID, MessageBody: aws.String(string(e.Payload)), MessageAttributes: sqsHeader(e.ID)}
	}
	for _, consumer := range consumers() {
		url, err := c.of(ctx, consumer)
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

// send does not look at the answer: SQS has no way to send without one.
func (c sqsClient) send(eventID string, data []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), c.patience())
	defer cancel()
	_ = c.publish(ctx, eventID, data)
	return nil
}

func (c sqsClient) patience() time.Duration { return kafkaPatience } // there are two queues to ask

func (c sqsClient) close() {}

func sqsHeader(eventID string) map[string]types.MessageAttributeValue {
	return map[string]types.MessageAttributeValue{EventIDHeader: {DataType: aws.String("String"), StringValue: &eventID}}
}
