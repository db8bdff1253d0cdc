package amqpwire

import (
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxBufferedBodyBytes is the maximum total size of the buffered incomplete messages of all channels. The codec buffers
	// at most [frame.MaxRead] bytes of each message.
	maxBufferedBodyBytes = 16 * frame.MaxRead
	// maxHashedBodyBytes is how many bytes of the body go into the hash that identifies a message.
	maxHashedBodyBytes = 4096
)

// incompleteMessage is a message of which some frames are still missing.
type incompleteMessage struct {
	method          method // the AMQP method in the message's first frame
	message         *frame.Message
	isMandatory     bool
	publish         refusablePublish // set if the client publishes the message
	returnReason    string           // why the broker sent the message back to the publisher
	hasHeader       bool             // the header frame has been read
	bodyBytesLeft   uint64           // the number of body bytes that have not been read yet
	isBodyTruncated bool             // the rest of the body is not kept
}

// newMessageForExchange creates an empty message that is addressed to a RabbitMQ exchange. For the default exchange, the
// routing key is the queue name and becomes the message's subject.
func newMessageForExchange(exchange, key string) *frame.Message {
	if exchange == "" {
		return &frame.Message{Subject: key}
	}
	return &frame.Message{Subject: exchange, Key: key}
}

// readContentHeader decodes the content header, which gives the length of the body.
func (c *Conversation) readContentHeader(ch *channel, dir frame.Direction, a *arguments) {
	x := &ch.incompleteMessages[dir]
	a.ReadBytes(4) // class and weight
	size := a.ReadUint(8)
	if x.message == nil || x.hasHeader || a.IsTruncated {
		return
	}
	x.hasHeader, x.bodyBytesLeft, x.publish.bodySize = true, size, size
	x.message.Header = decodeHeaders(*a)
	c.finishMessageIfComplete(ch, dir)
}

// readContentBody adds one frame to the body of a message.
func (c *Conversation) readContentBody(ch *channel, dir frame.Direction, p parsedFrame) {
	x := &ch.incompleteMessages[dir]
	if !x.hasHeader {
		return
	}
	if !x.isBodyTruncated {
		n := min(len(p.payload), frame.MaxRead-len(x.message.Data), maxBufferedBodyBytes-c.bufferedBytes)
		x.message.Data = append(x.message.Data, p.payload[:n]...)
		x.isBodyTruncated = n < p.payloadSize
		c.bufferedBytes += n
	}
	x.bodyBytesLeft -= min(x.bodyBytesLeft, uint64(p.payloadSize))
	c.finishMessageIfComplete(ch, dir)
}

// dropIncompleteMessage discards an incomplete message.
func (c *Conversation) dropIncompleteMessage(x *incompleteMessage) {
	if x.message != nil {
		c.bufferedBytes -= len(x.message.Data)
		*x = incompleteMessage{}
	}
}

// forgetChannel forgets a channel that is closed on both sides.
func (c *Conversation) forgetChannel(ch *channel) {
	for dir := range ch.incompleteMessages {
		c.dropIncompleteMessage(&ch.incompleteMessages[dir])
	}
	delete(c.channelsByNumber, ch.number)
}

// finishMessageIfComplete adds the event for the message if its last frame has arrived. Otherwise it adds a [frame.Part]
// event.
func (c *Conversation) finishMessageIfComplete(ch *channel, dir frame.Direction) {
	x := ch.incompleteMessages[dir]
	if x.bodyBytesLeft > 0 {
		c.addIntermediateFrameEvent(ch, x.method)
		return
	}
	c.dropIncompleteMessage(&ch.incompleteMessages[dir])
	switch x.method {
	case basicPublish:
		c.addPublishEvent(ch, x)
		c.events.Events[0].Answers, c.refusals.latestPublish = ch.answersTo(x), x.publish
	case basicReturn:
		c.events.BeginExchange(frame.Push, "return", x.message)
		c.matchReturnedMessageToPublish(ch, x)
	default:
		ch.recordDelivery(x.message)
		if x.method == basicGetOk {
			if p, found := c.pendingRequests.removeFirstMatch(ch.filterByExpectedReply(basicGetOk)); found {
				e := replyEvent(p)
				e.Message = x.message
				c.events.Add(e)
				return
			}
		}
		c.events.BeginExchange(frame.Push, "deliver", x.message)
	}
}

// addIntermediateFrameEvent adds the event for a frame that is not the last frame of its message. If the frame answers a
// basic.get, the event carries the number of that request. The proxy can then withhold the whole answer.
func (c *Conversation) addIntermediateFrameEvent(ch *channel, m method) {
	e := frame.Event{Kind: frame.Part}
	if m == basicGetOk {
		if p := c.pendingRequests.find(ch.filterByExpectedReply(m)); p != nil {
			e.Exchange = p.exchangeID
		}
	}
	c.events.Add(e)
}

// matchReturnedMessageToPublish finds the publish whose message the broker has sent back with basic.return. If several
// publishes are identical, the oldest one is chosen, because the broker sends messages back in order.
func (c *Conversation) matchReturnedMessageToPublish(ch *channel, x incompleteMessage) {
	mark := c.hashMessage(x.message)
	fits := func(p *pendingRequest) bool {
		return p.channel == ch.number && p.messageHash == mark && p.returnReason == ""
	}
	// The return of a refused publish overtakes the confirms of earlier ones.
	p := c.pendingRequests.find(func(p *pendingRequest) bool { return fits(p) && ch.refusals.isGap(p.deliveryTag) })
	if p == nil {
		p = c.pendingRequests.find(fits)
	}
	if p != nil {
		p.returnReason = x.returnReason
	}
}

// hashMessage returns a hash of a message's destination and the start of its body. The codec uses the hash for
// messages that were published with the mandatory flag.
func (c *Conversation) hashMessage(m *frame.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(c.messageHashSeed)
	for _, s := range []string{m.Subject, m.Key} {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	_, _ = h.Write(m.Data[:min(len(m.Data), maxHashedBodyBytes)])
	return h.Sum64()
}
