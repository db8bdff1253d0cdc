package amqpwire

import (
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxBodies is the maximum total size of the buffered incomplete messages of all channels. The codec buffers
	// at most [frame.MaxRead] bytes of each message.
	maxBodies = 16 * frame.MaxRead
	// maxFingerprintBytes is how many bytes of the body go into a message's fingerprint.
	maxFingerprintBytes = 4096
)

// content is a message of which some frames are still missing.
type content struct {
	method    method // the method that began the message
	message   *frame.Message
	mandatory bool
	reason    string // why the broker returned the message
	hasHeader bool   // the header has passed
	remaining uint64 // bytes of the body that have not passed yet
	truncated bool   // the rest of the body is not kept
}

// messageTo returns an empty message addressed to a RabbitMQ exchange. For the default exchange, the routing key
// is the queue name and becomes the message's subject.
func messageTo(exchange, key string) *frame.Message {
	if exchange == "" {
		return &frame.Message{Subject: key}
	}
	return &frame.Message{Subject: exchange, Key: key}
}

// readContentHeader decodes the content header, which gives the length of the body.
func (c *Conversation) readContentHeader(ch *channel, dir frame.Direction, a *arguments) {
	x := &ch.contents[dir]
	a.Take(4) // class and weight
	size := a.Number(8)
	if x.message == nil || x.hasHeader || a.Missing {
		return
	}
	x.hasHeader, x.remaining = true, size
	x.message.Header = headerOf(*a)
	c.finishIfComplete(ch, dir)
}

// readContentBody adds one frame to the body of a message.
func (c *Conversation) readContentBody(ch *channel, dir frame.Direction, p parsedFrame) {
	x := &ch.contents[dir]
	if !x.hasHeader {
		return
	}
	if !x.truncated {
		n := min(len(p.payload), frame.MaxRead-len(x.message.Data), maxBodies-c.bufferedBytes)
		x.message.Data = append(x.message.Data, p.payload[:n]...)
		x.truncated = n < p.size
		c.bufferedBytes += n
	}
	x.remaining -= min(x.remaining, uint64(p.size))
	c.finishIfComplete(ch, dir)
}

// dropContent discards an incomplete message.
func (c *Conversation) dropContent(x *content) {
	if x.message != nil {
		c.bufferedBytes -= len(x.message.Data)
		*x = content{}
	}
}

// forgetChannel forgets a channel that is closed on both sides.
func (c *Conversation) forgetChannel(ch *channel) {
	for dir := range ch.contents {
		c.dropContent(&ch.contents[dir])
	}
	delete(c.channels, ch.number)
}

// finishIfComplete adds the event for the message if its last frame has arrived. Otherwise it adds a [frame.Part]
// event.
func (c *Conversation) finishIfComplete(ch *channel, dir frame.Direction) {
	x := ch.contents[dir]
	if x.remaining > 0 {
		c.addPart(ch, x.method)
		return
	}
	c.dropContent(&ch.contents[dir])
	switch x.method {
	case basicPublish:
		c.publish(ch, x)
	case basicReturn:
		c.out.Begin(frame.Push, "return", x.message)
		c.matchReturn(ch, x)
	default:
		ch.recordDelivery(x.message)
		if x.method == basicGetOk {
			if p, found := c.waiting.take(ch.awaits(basicGetOk)); found {
				e := reply(p)
				e.Message = x.message
				c.out.Add(e)
				return
			}
		}
		c.out.Begin(frame.Push, "deliver", x.message)
	}
}

// addPart adds the event for a frame that does not complete its message. If the frame answers a basic.get, the
// event carries the number of that request. The proxy can then withhold the whole answer.
func (c *Conversation) addPart(ch *channel, m method) {
	e := frame.Event{Kind: frame.Part}
	if m == basicGetOk {
		if p := c.waiting.find(ch.awaits(m)); p != nil {
			e.Exchange = p.exchange
		}
	}
	c.out.Add(e)
}

// matchReturn finds the publish that a returned message belongs to. If several publishes are identical, it picks
// the oldest, because the broker returns messages in order.
func (c *Conversation) matchReturn(ch *channel, x content) {
	mark := c.fingerprint(x.message)
	p := c.waiting.find(func(p *pending) bool { return p.channel == ch.number && p.fingerprint == mark && p.returnReason == "" })
	if p != nil {
		p.returnReason = x.reason
	}
}

// fingerprint returns a hash of a mandatory message's destination and the start of its body.
func (c *Conversation) fingerprint(m *frame.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(c.seed)
	for _, s := range []string{m.Subject, m.Key} {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	_, _ = h.Write(m.Data[:min(len(m.Data), maxFingerprintBytes)])
	return h.Sum64()
}
