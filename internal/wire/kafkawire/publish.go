package kafkawire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// place is a partition of a topic, which a message names or gives the id of.
type place struct {
	topic     string
	id        [16]byte
	partition int32
}

// share are the exchanges of a produce whose records go to one partition.
type share struct {
	place
	exchanges int
}

// publish begins an exchange for each record of a produce, and one for those of a
// partition that cannot be read. How a client puts its records together depends on
// the moment; their number does not.
func (c *Conversation) publish(r *kmsg.ProduceRequest, p *pending) {
	kind := frame.Request
	if r.Acks == 0 {
		kind = frame.OneWay
	}
	if r.TransactionID != nil {
		p.transaction = *r.TransactionID
	}
	var all carried
	for _, t := range r.Topics {
		topic := c.link.topic(t.Topic, t.TopicID)
		for _, partition := range t.Partitions {
			before := len(all.messages)
			all.add(topic, partition.Partition, partition.Records)
			messages := all.messages[before:]
			for _, m := range messages {
				m.Tag = 0 // the broker has yet to give it an offset
				c.out.Begin(kind, p.label, m)
			}
			if len(messages) == 0 {
				c.out.Begin(kind, p.label, nil)
			}
			p.shares = append(p.shares, share{place{t.Topic, t.TopicID, partition.Partition}, max(len(messages), 1)})
		}
	}
	if len(p.shares) == 0 {
		c.out.Begin(kind, p.label, nil)
	}
}

// published ends the exchanges of a produce, each with what became of its partition.
func (c *Conversation) published(r *kmsg.ProduceResponse, p *pending) {
	answers := map[place]kmsg.ProduceResponseTopicPartition{}
	if r != nil {
		for _, t := range r.Topics {
			for _, partition := range t.Partitions {
				answers[place{t.Topic, t.TopicID, partition.Partition}] = partition
			}
		}
	}
	end := func(text, stored string) {
		e := p.reply(text)
		e.Write, e.Stored = text == "", stored
		c.out.Tell(e)
		p.exchange++
	}
	for _, s := range p.shares {
		answer, told := answers[s.place]
		text := failure(answer.ErrorCode)
		if !told {
			text = "the broker does not tell what became of it"
		}
		for i := range int64(s.exchanges) {
			stored := ""
			if text == "" && answer.BaseOffset >= 0 {
				stored = fmt.Sprintf("%s-%d@%d", c.link.topic(s.topic, s.id), s.partition, answer.BaseOffset+i)
			}
			end(text, stored)
		}
	}
	if len(p.shares) == 0 {
		end(errorOf(r), "")
	}
}
