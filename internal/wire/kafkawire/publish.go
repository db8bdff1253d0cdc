package kafkawire

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// topicPartition identifies a partition. A Kafka request or response identifies the topic either by name or by id.
type topicPartition struct {
	topic     string
	topicID   [16]byte
	partition int32
}

// partitionBatch is the part of a produce request that goes to one partition.
type partitionBatch struct {
	topicPartition
	recordCount int
	storeLabel  string        // set if the topic is internal
	refusal     *batchRefusal // nil unless the batch is refused
}

// readProduceRequest adds one request event for each record of a produce request. If the records of a partition cannot be
// decoded, it adds one event for that partition. The codec counts records and not requests, because the client's
// batching depends on timing.
func (c *Conversation) readProduceRequest(r *kmsg.ProduceRequest, p *pendingRequest) {
	kind, answers := frame.Request, brokers.Acknowledged
	if r.Acks == 0 {
		kind, answers = frame.OneWay, 0
	}
	if r.TransactionID != nil {
		p.transactionalID = *r.TransactionID
	}
	var all recordCollector
	for _, t := range r.Topics {
		topic := c.link.topicName(t.Topic, t.TopicID)
		for _, partition := range t.Partitions {
			before := len(all.messages)
			all.addBatches(topic, partition.Partition, partition.Records)
			messages, storeLabel := all.messages[before:], storeLabelOf(topic)
			if storeLabel != "" {
				messages = nil // the records are no events, and their batch is one request
			}
			for _, m := range messages {
				m.DeliveryTag = 0 // the record has no offset yet
				c.events.BeginExchange(kind, p.label, m).Answers = answers
			}
			if len(messages) == 0 {
				c.events.BeginExchange(kind, cmp.Or(storeLabel, p.label), nil).Answers = answers
			}
			at := topicPartition{t.Topic, t.TopicID, partition.Partition}
			p.partitions = append(p.partitions, partitionBatch{topicPartition: at, recordCount: max(len(messages), 1), storeLabel: storeLabel})
		}
	}
	if len(p.partitions) == 0 {
		c.events.BeginExchange(kind, p.label, nil).Answers = answers
	}
}

// readProduceResponse adds one reply event for each record of a produce request. Each event carries the result of the
// record's partition.
func (c *Conversation) readProduceResponse(r *kmsg.ProduceResponse, p *pendingRequest) {
	answers := map[topicPartition]kmsg.ProduceResponseTopicPartition{}
	if r != nil {
		for _, t := range r.Topics {
			for _, partition := range t.Partitions {
				answers[topicPartition{t.Topic, t.TopicID, partition.Partition}] = partition
			}
		}
	}
	end := func(text, stored, storeLabel string, refusal *batchRefusal) {
		e := p.replyEvent(text)
		if storeLabel == "" {
			e.ChangedRows, e.StoredMessageID = text == "", stored
		} else { // a client stores its state on a timer, so this is no sign of work
			e.Label = storeLabel
		}
		if refusal != nil && text == errorText(refusal.code) {
			e.RefusedWith = string(refusal.with)
		}
		c.events.Add(e)
		p.exchangeID++
	}
	for _, s := range p.partitions {
		answer, decoded := answers[s.topicPartition]
		text := errorText(answer.ErrorCode)
		if !decoded {
			text = "the broker does not tell what became of it"
		}
		for i := range int64(s.recordCount) {
			stored := ""
			if text == "" && answer.BaseOffset >= 0 {
				stored = fmt.Sprintf("%s-%d@%d", c.link.topicName(s.topic, s.topicID), s.partition, answer.BaseOffset+i)
			}
			end(text, stored, s.storeLabel, s.refusal)
		}
	}
	if len(p.partitions) == 0 {
		end(firstErrorText(r), "", "", p.refusalOfAllBatches)
	}
}
