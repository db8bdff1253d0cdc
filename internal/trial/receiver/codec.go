package receiver

import (
	"encoding/binary"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// frameBytes is the length of both frames on a consumer's link. The delivery is the ticket of its call, and the answer is
// the consumer's status. The request and the response themselves stay in this process.
const frameBytes = 8

func encodeFrame(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// NewCodec returns the codec for one connection on a replica's link.
func (b *Balancer) NewCodec() frame.Conversation { return &codec{balancer: b} }

type codec struct {
	balancer *Balancer
	ticket   uint64 // it is the delivery's tag, by which a report finds the event of an ack
}

// Heartbeats implements [frame.Heartbeater]. The harness holds both ends, so no role could notice a silence.
func (*codec) Heartbeats() bool { return true }

func (*codec) Split(frame.Direction, []byte) (int, error) { return frameBytes, nil }

func (c *codec) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	n, m := binary.BigEndian.Uint64(f), &frame.Message{DeliveryTag: c.ticket}
	if dir == frame.FromClient {
		answer := label.Nak
		if n >= http.StatusOK && n < http.StatusMultipleChoices {
			answer = label.Ack
		}
		return []frame.Event{{Kind: frame.OneWay, Exchange: 2, Label: string(answer), Message: m}}, nil
	}
	c.ticket, m.DeliveryTag = n, n
	if stored, isInProgress := c.balancer.messageByTicket.Load(n); isInProgress {
		event := stored.(*broker.Message)
		m.Subject, m.Key, m.Header, m.Data = event.Topic, event.Key, event.Header, event.Data
	}
	return []frame.Event{{Kind: frame.Push, Exchange: 1, Label: string(label.Deliver), Message: m}}, nil
}
