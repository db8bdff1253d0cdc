package kafkabroker

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFetchBytes is the approximate size limit of one fetch response.
const readBytes = 8 << 20

// fetch reads the requested range of each partition. It asks the broker directly and joins no group.
func (k *Kafka) fetch(ctx context.Context, parts []*part) error {
	client, node, err := k.links()
	if err != nil {
		return err
	}
	unpack := kgo.DefaultDecompressor()
	for {
		request, asked := fetchOf(parts)
		if len(asked) == 0 {
			return nil
		}
		answer, err := client.Broker(int(node)).RetriableRequest(ctx, request)
		if err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		response := answer.(*kmsg.FetchResponse)
		if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		further := false
		for _, t := range response.Topics {
			for i := range t.Partitions {
				p := asked.of(t.Topic, t.TopicID, t.Partitions[i].Partition)
				if p == nil {
					continue
				}
				before := p.from
				if err := p.add(&t.Partitions[i], unpack); err != nil {
					return err
				}
				further = further || p.from > before
			}
		}
		if !further {
			if err := pause(ctx); err != nil {
				return fmt.Errorf("wait for the rest of the log: %w", err)
			}
		}
	}
}

type asked []*part

// find returns the partition that a response refers to. Since Kafka 3.1 a response names the topic by its id, and
// before that by its name.
func (a asked) of(name string, id kadm.TopicID, number int32) *part {
	for _, p := range a {
		if p.number == number && (p.partition.topic == id || name != "" && p.name == name) {
			return p
		}
	}
	return nil
}

// fetchRequestFor builds a request for the unread part of each partition.
func fetchOf(parts []*part) (*kmsg.FetchRequest, asked) {
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes = 0, readBytes
	request.IsolationLevel = 1 // read committed
	request.SessionEpoch = -1  // no fetch session
	var missing asked
	for _, p := range parts {
		if p.from >= p.to {
			continue
		}
		missing = append(missing, p)
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition, one.FetchOffset, one.PartitionMaxBytes = p.number, p.from, readBytes
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic, topic.TopicID = p.name, p.topic
		topic.Partitions = append(topic.Partitions, one)
		request.Topics = append(request.Topics, topic)
	}
	return request, missing
}

// add stores the fetched records that lie within the requested range.
func (p *part) add(got *kmsg.FetchResponseTopicPartition, unpack kgo.Decompressor) error {
	options := kgo.ProcessFetchPartitionOpts{Offset: p.from, IsolationLevel: kgo.ReadCommitted(), Topic: p.name, Partition: p.number}
	read, next := kgo.ProcessFetchPartition(options, got, unpack, nil)
	if read.Err != nil {
		return fmt.Errorf("fetch partition %d of %s: %w", p.number, p.name, read.Err)
	}
	for _, r := range read.Records {
		if r.Offset < p.to {
			p.records = append(p.records, r)
		}
	}
	p.from = max(p.from, next)
	return nil
}
