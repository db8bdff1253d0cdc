package parts

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// KafkaTransaction publishes events to the trial's topic in Kafka transactions. A consumer with the isolation
// level read_committed sees either all events of a transaction or none. The client is created on first use, and
// closed after an error. The next client has the same transactional id, so Kafka aborts the transaction that was
// left open. The zero value is ready to use.
type KafkaTransaction struct{ client *kafkaClient }

// Publish begins a transaction and publishes the events in it. Consumers do not see them before
// [KafkaTransaction.Commit].
func (t *KafkaTransaction) Publish(ctx context.Context, events []Event) error {
	if t.client == nil {
		var err error
		if t.client, err = openKafkaTransactional(); err != nil {
			return err
		}
	}
	return t.runAndCloseOnFailure(ctx, "publish", func() error {
		if err := t.client.client.BeginTransaction(); err != nil {
			return err
		}
		var records []*kgo.Record
		for _, event := range events {
			records = append(records, t.client.newRecord(event.ID, event.Payload))
		}
		return t.client.client.ProduceSync(ctx, records...).FirstErr()
	})
}

// Commit commits the transaction. After an error, the events may or may not be committed.
func (t *KafkaTransaction) Commit(ctx context.Context) error {
	return t.runAndCloseOnFailure(ctx, "commit in Kafka", func() error {
		return t.client.client.EndTransaction(ctx, kgo.TryCommit)
	})
}

// runAndCloseOnFailure runs an operation, and closes the client if ctx ends first or the operation fails. Closing is the
// only way to stop a transactional client that waits for the outcome of a record.
func (t *KafkaTransaction) runAndCloseOnFailure(ctx context.Context, what string, operation func() error) error {
	if t.client == nil {
		return errors.New(what + ": nothing has been published")
	}
	cancelClose := context.AfterFunc(ctx, t.client.close)
	err := operation()
	if !cancelClose() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		t.Close()
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// Close closes the client, if there is one.
func (t *KafkaTransaction) Close() {
	if t.client != nil {
		t.client.close()
	}
	t.client = nil
}

func openKafkaTransactional() (*kafkaClient, error) {
	url, topic, err := brokerSettings()
	if err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(append(kafkaOptions(url),
		// Each relay of each trial has its own transactional id.
		kgo.TransactionalID(topic+" "+instanceName()),
		kgo.TransactionTimeout(kafkaTransactionTimeout),
		kgo.ProduceRequestTimeout(ackTimeout),
		kgo.AllowAutoTopicCreation())...)
	if err != nil {
		return nil, fmt.Errorf("make a client of Kafka: %w", err)
	}
	return &kafkaClient{client, topic, true}, nil
}
