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

// fetchPartitions reads the requested range of each partition. It asks the broker directly and joins no group.
func (k *Kafka) fetchPartitions(ctx context.Context, parts []*partitionRead) error {
	node := k.client.Load().Broker(int(k.nodeID.Load()))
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
				p := requested.findPartition(t.Topic, t.TopicID, t.Partitions[i].Partition)
				if p == nil {
					continue
				}
				before := p.fromOffset
				if err := p.addFetchedRecords(&t.Partitions[i], decompressor); err != nil {
					return err
				}
				advanced = advanced || p.fromOffset > before
			}
		}
		if !advanced {
			if err := sleepBeforeRetry(ctx); err != nil {
				return fmt.Errorf("wait for the rest of the log: %w", err)
			}
		}
	}
}

type partitionReads []*partitionRead

// findPartition returns the partition that a fetch response refers to. In Kafka 3.1 and later, a response identifies the
// topic by its id. Older versions use the topic's name.
func (a partitionReads) findPartition(name string, id kadm.TopicID, number int32) *partitionRead {
	for _, p := range a {
		if p.partitionNumber == number && (p.partitionID.topicID == id || name != "" && p.topicName == name) {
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
		if p.fromOffset >= p.toOffset {
			continue
		}
		missing = append(missing, p)
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = p.partitionNumber, p.fromOffset, maxFetchBytes
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic, topic.TopicID = p.topicName, p.topicID
		topic.Partitions = append(topic.Partitions, wanted)
		request.Topics = append(request.Topics, topic)
	}
	return request, missing
}

// addFetchedRecords stores the fetched records that lie within the requested range.
func (p *partitionRead) addFetchedRecords(got *kmsg.FetchResponseTopicPartition, decompressor kgo.Decompressor) error {
	options := kgo.ProcessFetchPartitionOpts{Offset: p.fromOffset, IsolationLevel: kgo.ReadCommitted(), Topic: p.topicName, Partition: p.partitionNumber}
	read, next := kgo.ProcessFetchPartition(options, got, decompressor, nil)
	if read.Err != nil {
		return fmt.Errorf("fetch partition %d of %s: %w", p.partitionNumber, p.topicName, read.Err)
	}
	for _, r := range read.Records {
		if r.Offset < p.toOffset {
			p.records = append(p.records, r)
		}
	}
	p.fromOffset = max(p.fromOffset, next)
	return nil
}
