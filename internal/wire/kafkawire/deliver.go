package kafkawire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// pull takes a fetch, and notes from where on the client takes records. A fetch
// names only the partitions that have changed since the one before it (KIP-227).
func (c *Conversation) pull(r *kmsg.FetchRequest) {
	var begins []frame.Place
	for _, t := range r.Topics {
		for _, partition := range t.Partitions {
			at := place{t.Topic, t.TopicID, partition.Partition}
			if last, known := c.positions[at]; !known || partition.FetchOffset < last {
				begins = append(begins, frame.Place{Topic: c.link.topic(t.Topic, t.TopicID), Partition: partition.Partition, Offset: partition.FetchOffset})
			}
			remember(c.positions, at, partition.FetchOffset)
		}
	}
	e := c.out.Begin(frame.OneWay, pullLabel, nil)
	e.Missed = c.link.misses()
	if len(begins) > 0 {
		e.Fetch = &frame.Fetch{Consumer: c.link.consumer(), From: begins}
	}
}

// deliver tells of each record of a fetch's response that the client takes. A nil
// response is too long to be read, so that it has records.
func (c *Conversation) deliver(r *kmsg.FetchResponse) {
	if r == nil {
		c.out.Begin(frame.Push, deliverLabel, nil)
		return
	}
	var all carried
	for _, t := range r.Topics {
		topic := c.link.topic(t.Topic, t.TopicID)
		for _, partition := range t.Partitions {
			// Of a batch the client gets all, and leaves out what is ahead of its position.
			all.from = c.positions[place{t.Topic, t.TopicID, partition.Partition}]
			all.aborted = partition.AbortedTransactions
			all.add(topic, partition.Partition, partition.RecordBatches)
		}
	}
	group := c.link.consumer()
	for _, m := range all.messages {
		m.Consumer = group
		c.out.Begin(frame.Push, deliverLabel, m)
	}
	if len(all.messages) == 0 && all.unread {
		c.out.Begin(frame.Push, deliverLabel, nil)
	}
}

// remember keeps an offset. At the bound all are forgotten: more partitions than
// that no client of ours has.
func remember(offsets map[place]int64, at place, offset int64) {
	if len(offsets) >= maxTopics {
		clear(offsets)
	}
	offsets[at] = offset
}
