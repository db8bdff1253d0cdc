package parts

import (
	"context"
	"errors"
	"hash/fnv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

const (
	// sqsCallTimeout is the timeout for one call to SQS. For a call that receives messages, the timeout is the sum
	// of sqsCallTimeout and sqsWaitSeconds.
	sqsCallTimeout = time.Second
	// sqsWaitSeconds is how long a call waits for a message. sqsVisibilitySeconds is how long a received message
	// is hidden from other receivers. SQS allows no shorter times.
	sqsWaitSeconds       = 1
	sqsVisibilitySeconds = 1
)

// sqsInbox receives from the queue of one consumer.
type sqsInbox struct {
	*sqsQueues
	consumerName string
}

func (i sqsInbox) next(ctx context.Context) (Delivery, error) {
	ctx, cancel := context.WithTimeout(ctx, sqsCallTimeout+sqsWaitSeconds*time.Second)
	defer cancel()
	url, err := i.queueURL(ctx, i.consumerName)
	if err != nil {
		return nil, err
	}
	got, err := i.client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
		QueueUrl: &url, MaxNumberOfMessages: 1, WaitTimeSeconds: sqsWaitSeconds, VisibilityTimeout: sqsVisibilitySeconds, MessageAttributeNames: []string{"All"},
	})
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return nil, nil
	case err != nil:
		return nil, err
	case len(got.Messages) == 0:
		return nil, nil
	}
	return sqsDelivery{i.client, url, got.Messages[0]}, nil
}

func (i sqsInbox) close() {}

type sqsDelivery struct {
	client   *sqs.Client
	queueURL string
	message  types.Message
}

func (d sqsDelivery) Data() []byte { return []byte(aws.ToString(d.message.Body)) }
func (d sqsDelivery) Drop() error  { return d.Ack() }

func (d sqsDelivery) EventID() string {
	return aws.ToString(d.message.MessageAttributes[EventIDHeader].StringValue)
}

// BrokerNumber returns a hash of the SQS message id. SQS assigns a new message id each time an event is sent.
func (d sqsDelivery) BrokerNumber() (uint64, error) {
	h := fnv.New64a()
	_, _ = h.Write([]byte(aws.ToString(d.message.MessageId)))
	return h.Sum64(), nil
}

// Ack deletes the message.
func (d sqsDelivery) Ack() error {
	ctx, cancel := context.WithTimeout(context.Background(), sqsCallTimeout)
	defer cancel()
	_, err := d.client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: &d.queueURL, ReceiptHandle: d.message.ReceiptHandle})
	return err
}

// Nak makes the message visible again at once.
func (d sqsDelivery) Nak() error {
	ctx, cancel := context.WithTimeout(context.Background(), sqsCallTimeout)
	defer cancel()
	_, err := d.client.ChangeMessageVisibility(ctx, &sqs.ChangeMessageVisibilityInput{QueueUrl: &d.queueURL, ReceiptHandle: d.message.ReceiptHandle})
	return err
}
