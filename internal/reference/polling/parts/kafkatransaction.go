package parts

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// KafkaTransaction publishes events to the trial's topic in transactions of Kafka: readers
// of committed records see all of one or none. The client is made when it is first needed.
// After an error it is closed, and the next one, which has the same name, begins by having
// the broker abort what this one left open. The zero value is ready.
type KafkaTransaction struct{ client *kafkaClient }

// Publish begins a transaction and publishes the events in it. Nobody sees them before
// [KafkaTransaction.Commit].
func (t *KafkaTransaction) Publish(ctx context.Context, events []Event) error {
	if t.client == nil {
		var err error
		if t.client, err = openKafkaTransactional(); err != nil {
			return err
		}
	}
	return t.try(ctx, "publish", func() error {
		if err := t.client.client.BeginTransaction(); err != nil {
			return err
		}
		var records []*kgo.Record
		for _, event := range events {
			records = append(records, t.client.record(event.ID, event.Payload))
		}
		return t.client.client.ProduceSync(ctx, records...).FirstErr()
	})
}

// Commit ends the transaction. After an error the events may be there or not.
func (t *KafkaTransaction) Commit(ctx context.Context) error {
	return t.try(ctx, "commit in Kafka", func() error {
		return t.client.client.EndTransaction(ctx, kgo.TryCommit)
	})
}

// try does something that ends with ctx: the client of a transaction does not let go of a
// record before it knows what became of it, unless it is closed.
func (t *KafkaTransaction) try(ctx context.Context, what string, do func() error) error {
	if t.client == nil {
		return errors.New(what + ": nothing has been published")
	}
	spared := context.AfterFunc(ctx, t.client.close)
	err := do()
	if !spared() && err == nil {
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
		// Each relay has transactions of its own, and so has each trial.
		kgo.TransactionalID(topic+" "+instance()),
		kgo.TransactionTimeout(kafkaTransaction),
		kgo.ProduceRequestTimeout(kafkaPatience),
		kgo.AllowAutoTopicCreation())...)
	if err != nil {
		return nil, fmt.Errorf("make a client of Kafka: %w", err)
	}
	return &kafkaClient{client, topic, true}, nil
}
