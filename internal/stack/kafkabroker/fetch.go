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
const maxFetchBytes = 8 << 20

// fetch reads the requested range of each partition. It asks the broker directly and joins no group.
func (k *Kafka) fetch(ctx context.Context, parts []*partitionRead) error {
	node := k.client.Load().Broker(int(k.node.Load()))
	decompressor := kgo.DefaultDecompressor()
	for {
		request, requested := fetchRequestFor(parts)
		if len(requested) == 0 {
			return nil
		}
		answer, err := node.RetriableRequest(ctx, request)
		if err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		response := answer.(*kmsg.FetchResponse)
		if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		advanced := false
		for _, t := range response.Topics {
			for i := range t.Partitions {
				p := requested.find(t.Topic, t.TopicID, t.Partitions[i].Partition)
				if p == nil {
					continue
				}
				before := p.from
				if err := p.add(&t.Partitions[i], decompressor); err != nil {
					return err
				}
				advanced = advanced || p.from > before
			}
		}
		if !advanced {
			if err := pause(ctx); err != nil {
				return fmt.Errorf("wait for the rest of the log: %w", err)
			}
		}
	}
}

type partitionReads []*partitionRead

// find returns the partition that a fetch response refers to. In Kafka 3.1 and later, a response identifies the
// topic by its id. Older versions use the topic's name.
func (a partitionReads) find(name string, id kadm.TopicID, number int32) *partitionRead {
	for _, p := range a {
		if p.number == number && (p.partition.topic == id || name != "" && p.name == name) {
			return p
		}
	}
	return nil
}

// fetchRequestFor builds a request for the unread part of each partition.
func fetchRequestFor(parts []*partitionRead) (*kmsg.FetchRequest, partitionReads) {
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes = 0, maxFetchBytes
	request.IsolationLevel = 1 // read committed
	request.SessionEpoch = -1  // no fetch session
	var missing partitionReads
	for _, p := range parts {
		if p.from >= p.to {
			continue
		}
		missing = append(missing, p)
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = p.number, p.from, maxFetchBytes
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic, topic.TopicID = p.name, p.topic
		topic.Partitions = append(topic.Partitions, wanted)
		request.Topics = append(request.Topics, topic)
	}
	return request, missing
}

// add stores the fetched records that lie within the requested range.
func (p *partitionRead) add(got *kmsg.FetchResponseTopicPartition, decompressor kgo.Decompressor) error {
	options := kgo.ProcessFetchPartitionOpts{Offset: p.from, IsolationLevel: kgo.ReadCommitted(), Topic: p.name, Partition: p.number}
	read, next := kgo.ProcessFetchPartition(options, got, decompressor, nil)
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
