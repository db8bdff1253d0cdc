package kafkawire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// readFetchRequest decodes a fetch and records the offsets that it starts from. A fetch names only the partitions that have
// changed since the previous fetch (KIP-227).
func (c *Conversation) readFetchRequest(r *kmsg.FetchRequest) {
	var begins []frame.PartitionOffset
	for _, t := range r.Topics {
		for _, partition := range t.Partitions {
			at := topicPartition{t.Topic, t.TopicID, partition.Partition}
			if last, known := c.lastFetchOffsets[at]; !known || partition.FetchOffset < last {
				begins = append(begins, frame.PartitionOffset{Topic: c.link.topicName(t.Topic, t.TopicID), Partition: partition.Partition, Offset: partition.FetchOffset})
			}
			storePartitionOffset(c.lastFetchOffsets, at, partition.FetchOffset)
		}
	}
	if c.fetchesOnlyInternalTopics() {
		c.events.Add(frame.Event{Kind: frame.Part})
		return
	}
	e := c.events.BeginExchange(frame.OneWay, pullLabel, nil)
	e.MissingTopics = c.link.missingTopics()
	if len(begins) > 0 {
		e.Fetch = &frame.Fetch{Consumer: c.link.soleConsumerGroup(), StartOffsets: begins}
	}
}

// readFetchResponse adds an event for each fetched record that the client hands to its application. If r is nil, the
// response was too long to decode, so it must have contained records.
func (c *Conversation) readFetchResponse(r *kmsg.FetchResponse) {
	if c.fetchesOnlyInternalTopics() {
		return
	}
	if r == nil {
		c.events.BeginExchange(frame.Push, deliverLabel, nil)
		return
	}
	var all recordCollector
	for _, t := range r.Topics {
		topic := c.link.topicName(t.Topic, t.TopicID)
		for _, partition := range t.Partitions {
			// The broker sends a whole batch, and the client skips the records before the offset that it asked
			// for.
			start := c.lastFetchOffsets[topicPartition{t.Topic, t.TopicID, partition.Partition}]
			all.isDelivered = func(offset int64) bool { return offset >= start }
			all.abortedTransactions = partition.AbortedTransactions
			all.addBatches(topic, partition.Partition, partition.RecordBatches)
		}
	}
	c.addDeliveries(&all, c.link.soleConsumerGroup())
}

// addDeliveries adds an event for each collected record, or one event if no record could be decoded.
func (c *Conversation) addDeliveries(all *recordCollector, group string) {
	for _, m := range all.messages {
		m.Consumer = group
		c.events.BeginExchange(frame.Push, deliverLabel, m)
	}
	if len(all.messages) == 0 && all.hasUndecodedRecords {
		c.events.BeginExchange(frame.Push, deliverLabel, nil)
	}
}

// storePartitionOffset stores the offset of a partition. If the map is full, it is cleared first. No client under test has
// enough partitions to fill the map.
func storePartitionOffset(offsets map[topicPartition]int64, at topicPartition, offset int64) {
	if len(offsets) >= maxTopics {
		clear(offsets)
	}
	offsets[at] = offset
}
