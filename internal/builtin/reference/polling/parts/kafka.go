package parts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	kafkaDialTimeout = 500 * time.Millisecond
	// kafkaRequestTimeout is how long the client waits for a response. If a request specifies its own timeout, the
	// client waits for the sum of both. kafkaSessionTimeout is how long the broker waits for a silent member of a
	// consumer group.
	kafkaRequestTimeout = time.Second
	kafkaSessionTimeout = time.Second
	kafkaRetryBackoff   = 20 * time.Millisecond
	// kafkaTransactionTimeout is how long the broker keeps an abandoned transaction open.
	kafkaTransactionTimeout = 5 * time.Second
)

func kafkaOptions(url string) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(strings.TrimPrefix(url, "kafka://")),
		kgo.ClientID(instanceName()),
		kgo.DialTimeout(kafkaDialTimeout),
		kgo.RequestTimeoutOverhead(kafkaRequestTimeout),
		kgo.RetryBackoffFn(func(int) time.Duration { return kafkaRetryBackoff }),
	}
}

// kafkaClient publishes to Kafka. By default it waits for the acknowledgement of all replicas. It reconnects by
// itself.
type kafkaClient struct {
	client            *kgo.Client
	topic             string
	usesPartitionKeys bool
}

func openKafka(url, topic string, settings *Broker) (*kafkaClient, error) {
	options := append(kafkaOptions(url), kgo.MaxProduceRequestsInflightPerBroker(1), kgo.AllowAutoTopicCreation())
	if settings.BuffersEvents {
		// The client refreshes the topic's metadata before a retry. A low MetadataMinAge allows that refresh
		// without a long delay.
		options = append(options, kgo.MetadataMinAge(kafkaRetryBackoff))
	} else {
		options = append(options,
			// Idempotent writes are turned off, because an idempotent producer blocks until it knows whether Kafka
			// stored the record. A relay that holds row locks cannot wait that long, and duplicates do no harm.
			kgo.DisableIdempotentWrite(),
			kgo.ProduceRequestTimeout(ackTimeout),
			kgo.RecordRetries(0)) // the relay tries again, at its next poll
	}
	if settings.WithoutAcks {
		options = append(options, kgo.RequiredAcks(kgo.NoAck()))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, fmt.Errorf("make a client of Kafka: %w", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), kafkaDialTimeout)
	defer cancel()
	_ = client.Ping(ctx) // if the ping fails, the client connects again for the first publish
	return &kafkaClient{client, topic, !settings.WithoutPartitionKeys}, nil
}

func (c *kafkaClient) publish(ctx context.Context, eventID string, data []byte) error {
	return c.client.ProduceSync(ctx, c.newRecord(eventID, data)).FirstErr()
}

func (c *kafkaClient) sendWithoutAck(eventID string, data []byte) error {
	c.client.Produce(context.Background(), c.newRecord(eventID, data), nil)
	return nil
}

func (c *kafkaClient) close() { c.client.Close() }

// newRecord builds the Kafka record for an event. The customer is the record's key, so that a customer's events
// stay in order.
func (c *kafkaClient) newRecord(eventID string, data []byte) *kgo.Record {
	r := &kgo.Record{Topic: c.topic, Value: data, Headers: []kgo.RecordHeader{{Key: EventIDHeader, Value: []byte(eventID)}}}
	if customer := customerOf(data); c.usesPartitionKeys && customer != "" {
		r.Key = []byte(customer)
	}
	return r
}

// kafkaInbox is a member of a consumer group. It commits each record's offset after the record is processed.
type kafkaInbox struct {
	client        *kgo.Client
	recordToRetry *kgo.Record // the record that Nak has kept for another attempt
}

func openKafkaInbox(name, url, topic string) (*kafkaInbox, error) {
	client, err := kgo.NewClient(append(kafkaOptions(url),
		kgo.ConsumerGroup(name), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), // skip the records of aborted transactions
		kgo.SessionTimeout(kafkaSessionTimeout), kgo.HeartbeatInterval(kafkaSessionTimeout/5), kgo.RebalanceTimeout(kafkaSessionTimeout),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.DisableAutoCommit(),
		// A rebalance waits until the current record is processed. So this consumer never processes a record of a
		// partition that has moved to another consumer.
		kgo.BlockRebalanceOnPoll())...)
	if err != nil {
		return nil, fmt.Errorf("make a client of Kafka: %w", err)
	}
	return &kafkaInbox{client: client}, nil
}

func (i *kafkaInbox) next(ctx context.Context) (Delivery, error) {
	if r := i.recordToRetry; r != nil {
		i.recordToRetry = nil
		return kafkaDelivery{i, r}, nil
	}
	i.client.AllowRebalance() // the previous record is processed
	fetches := i.client.PollRecords(ctx, 1)
	if records := fetches.Records(); len(records) > 0 {
		return kafkaDelivery{i, records[0]}, nil
	}
	err := fetches.Err()
	if ctx.Err() != nil || errors.Is(err, context.DeadlineExceeded) {
		return nil, nil
	}
	return nil, err
}

func (i *kafkaInbox) close() {
	i.client.AllowRebalance()
	i.client.Close()
}

type kafkaDelivery struct {
	inbox  *kafkaInbox
	record *kgo.Record
}

func (d kafkaDelivery) Data() []byte { return d.record.Value }
func (d kafkaDelivery) BrokerNumber() (uint64, error) {
	return uint64(d.record.Partition)<<32 | uint64(d.record.Offset), nil
}
func (d kafkaDelivery) Drop() error { return d.Ack() }

// Ack commits the offset, which also acknowledges all earlier records of the partition.
func (d kafkaDelivery) Ack() error {
	ctx, cancel := context.WithTimeout(context.Background(), kafkaRequestTimeout)
	defer cancel()
	return d.inbox.client.CommitRecords(ctx, d.record)
}

// Nak makes the inbox return the same record again, because Kafka cannot redeliver a single record.
func (d kafkaDelivery) Nak() error {
	d.inbox.recordToRetry = d.record
	return nil
}

func (d kafkaDelivery) EventID() string {
	for _, h := range d.record.Headers {
		if h.Key == EventIDHeader {
			return string(h.Value)
		}
	}
	return ""
}
