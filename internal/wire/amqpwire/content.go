package amqpwire

import (
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxBodies bounds the bytes kept of messages that are under way, all channels
	// together. Of a single message [frame.MaxRead] bytes are kept at most.
	maxBodies = 16 * frame.MaxRead
	// maxMarked is how much of its data a message is recognised by.
	maxMarked = 4096
)

// content is a message of which not all frames have passed.
type content struct {
	method    method // that it began with
	message   *frame.Message
	mandatory bool
	reason    string // why it comes back
	headed    bool   // the header has passed
	left      uint64 // bytes of the body that have not
	cut       bool   // the rest of the body is not kept
}

// messageTo is a message that goes to an exchange. To the exchange without a name
// the key is the queue, which is then where it goes.
func messageTo(exchange, key string) *frame.Message {
	if exchange == "" {
		return &frame.Message{Subject: key}
	}
	return &frame.Message{Subject: exchange, Key: key}
}

// header takes the frame that tells how long the body is.
func (c *Conversation) header(ch *channel, dir frame.Direction, a *arguments) {
	x := &ch.contents[dir]
	a.Take(4) // class and weight
	size := a.Number(8)
	if x.message == nil || x.headed || a.Missing {
		return
	}
	x.headed, x.left = true, size
	x.message.Header = headerOf(*a)
	c.proceed(ch, dir)
}

// body takes a piece of the body.
func (c *Conversation) body(ch *channel, dir frame.Direction, p piece) {
	x := &ch.contents[dir]
	if !x.headed {
		return
	}
	if !x.cut {
		n := min(len(p.payload), frame.MaxRead-len(x.message.Data), maxBodies-c.bodies)
		x.message.Data = append(x.message.Data, p.payload[:n]...)
		x.cut = n < p.size
		c.bodies += n
	}
	x.left -= min(x.left, uint64(p.size))
	c.proceed(ch, dir)
}

// drop forgets a message that is under way.
func (c *Conversation) drop(x *content) {
	if x.message != nil {
		c.bodies -= len(x.message.Data)
		*x = content{}
	}
}

// forget forgets a channel that is closed on both sides.
func (c *Conversation) forget(ch *channel) {
	for dir := range ch.contents {
		c.drop(&ch.contents[dir])
	}
	delete(c.channels, ch.number)
}

// proceed tells of a message whose last frame this is, and else of a part.
func (c *Conversation) proceed(ch *channel, dir frame.Direction) {
	x := ch.contents[dir]
	if x.left > 0 {
		c.part(ch, x.method)
		return
	}
	c.drop(&ch.contents[dir])
	switch x.method {
	case basicPublish:
		c.publish(ch, x)
	case basicReturn:
		c.out.Begin(frame.Push, "return", x.message)
		c.returned(ch, x)
	default:
		ch.delivered(x.message)
		if x.method == basicGetOk {
			if p, found := c.waiting.take(ch.awaits(basicGetOk)); found {
				e := reply(p)
				e.Message = x.message
				c.out.Tell(e)
				return
			}
		}
		c.out.Begin(frame.Push, "deliver", x.message)
	}
}

// part tells of a frame that does not complete the message that began with m. Of
// the answer to a get it is told whose it is: it may not arrive without the rest.
func (c *Conversation) part(ch *channel, m method) {
	e := frame.Event{Kind: frame.Part}
	if m == basicGetOk {
		if p := c.waiting.find(ch.awaits(m)); p != nil {
			e.Exchange = p.exchange
		}
	}
	c.out.Tell(e)
}

// returned finds the publish that a message comes back from, the oldest where
// several are alike: the broker returns them in order.
func (c *Conversation) returned(ch *channel, x content) {
	mark := c.mark(x.message)
	p := c.waiting.find(func(p *pending) bool { return p.channel == ch.number && p.mark == mark && p.returned == "" })
	if p != nil {
		p.returned = x.reason
	}
}

// mark is what a mandatory message is recognised by: where it goes and how its
// data begins.
func (c *Conversation) mark(m *frame.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(c.seed)
	for _, s := range []string{m.Subject, m.Key} {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	_, _ = h.Write(m.Data[:min(len(m.Data), maxMarked)])
	return h.Sum64()
}
