package e2e

import (
	"context"
	"errors"
	"net/http"
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// sendWithoutKeepAlive sends each event as a batch, on a connection of its own. A relay that makes a new client for each
// poll does the same.
func sendWithoutKeepAlive(readsFailedEntries bool) targets.RoleFunc {
	return func(ctx context.Context) error {
		c := sqs.New(sqs.Options{
			BaseEndpoint: aws.String(os.Getenv(targets.EnvBrokerURL)), Region: "us-east-1", RetryMaxAttempts: 1,
			HTTPClient: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
		})
		queue, err := c.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: aws.String(os.Getenv(targets.EnvTopic))})
		if err != nil {
			return err
		}
		send := func(ctx context.Context, eventID string, data []byte) error {
			answer, err := c.SendMessageBatch(ctx, &sqs.SendMessageBatchInput{QueueUrl: queue.QueueUrl, Entries: []types.SendMessageBatchRequestEntry{{
				Id: &eventID, MessageBody: aws.String(string(data)),
				MessageAttributes: map[string]types.MessageAttributeValue{parts.EventIDHeader: {DataType: aws.String("String"), StringValue: &eventID}},
			}}})
			if err == nil && readsFailedEntries && len(answer.Failed) > 0 {
				return errors.New("the broker refused the entry")
			}
			return err
		}
		return parts.Loop(ctx, func(ctx context.Context, db parts.Conn) (bool, error) { return false, publishPending(ctx, db, send) })
	}
}

// testWithoutKeepAlive shows that a relay which ends its connections by itself can recover from a fault, and that it
// still has to read the failed entries of a batch.
func testWithoutKeepAlive(t *testing.T, s *harness.Session) {
	sc := parseScenario(t, withFaults(oneOrder, `{at: 'relay.0/broker "publish" #1 before', do: cut}`))
	for name, violated := range map[string][]string{
		"relay-reconnects-for-each-batch":      nil,
		"relay-reconnects-and-ignores-entries": {properties.NoLostEvent},
	} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			target.Broker, target.Consumer = targets.Broker{Kind: "sqs"}, nil
			delete(target.Go, targets.RoleConsumer)
			wantViolated(t, runTrials(t, s, target, sc, 1)[0], nil, violated...)
		})
	}
}
