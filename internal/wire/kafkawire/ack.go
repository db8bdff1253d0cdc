package kafkawire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// committed is where a client is in a partition.
type committed struct {
	place
	offset int64
}

// ack begins the exchange of an offset commit. Its message is the last record that
// the client is done with, in the first partition where it has come further.
func (c *Conversation) ack(r *kmsg.OffsetCommitRequest, p *pending) {
	c.link.join(r.Group)
	var m *frame.Message
	for _, t := range r.Topics {
		for _, partition := range t.Partitions {
			at := place{t.Topic, t.TopicID, partition.Partition}
			if was, known := c.offsets[at]; known && was == partition.Offset {
				continue
			}
			p.offsets = append(p.offsets, committed{at, partition.Offset})
			if m == nil {
				// The offset is that of the next record.
				topic := c.link.topic(t.Topic, t.TopicID)
				m = &frame.Message{Subject: topic, Consumer: r.Group, Tag: tag(topic, at.partition, partition.Offset-1)}
			}
		}
	}
	c.out.Begin(frame.Request, p.label, m)
}

// acked ends the exchange of an offset commit. It was idle when it told nothing new,
// as clients commit by the clock.
func (c *Conversation) acked(r kmsg.Response, p *pending) {
	e := p.reply(errorOf(r))
	if e.Error == "" {
		e.Idle = len(p.offsets) == 0
		for _, o := range p.offsets {
			remember(c.offsets, o.place, o.offset)
		}
	}
	c.out.Tell(e)
}

// memberOf is the member that a client says it is; nil when it has no id yet.
func memberOf(r kmsg.Request) *frame.Member {
	var m frame.Member
	switch r := r.(type) {
	case *kmsg.JoinGroupRequest:
		m = frame.Member{Group: r.Group, ID: r.MemberID}
	case *kmsg.SyncGroupRequest:
		m = frame.Member{Group: r.Group, ID: r.MemberID}
	case *kmsg.HeartbeatRequest:
		m = frame.Member{Group: r.Group, ID: r.MemberID}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		m = frame.Member{Group: r.Group, ID: r.MemberID}
	}
	if m.ID == "" {
		return nil
	}
	return &m
}

// member notes the group of a request by which a client is a member of one.
func (l *Link) member(r kmsg.Request) {
	switch r := r.(type) {
	case *kmsg.JoinGroupRequest:
		l.join(r.Group)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		l.join(r.Group)
	}
}
