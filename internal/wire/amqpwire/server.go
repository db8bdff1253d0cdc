package amqpwire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// PublishRejectedError is the error text for a published message that at least one destination queue rejected.
const PublishRejectedError = "nack"

// closedBeforeReplyError is the error of a request that was still open when the client closed the channel or the connection.
const closedBeforeReplyError = "closed before the answer"

// readServerMethod decodes a method that the server sent.
func (c *Conversation) readServerMethod(ch *channel, m method, a *arguments) {
	switch m {
	case basicDeliver, basicGetOk, basicReturn:
		c.beginServerMessage(ch, m, a)
	case basicGetEmpty:
		if p, found := c.pendingRequests.removeFirstMatch(ch.filterByExpectedReply(basicGetOk)); found {
			e := replyEvent(p)
			e.Idle = true
			c.events.Add(e)
		}
	case basicAck, basicNack:
		tag, multiple := a.ReadUint(8), a.ReadUint(1)&1 != 0
		c.readConfirm(ch, m == basicAck, tag, multiple)
	case channelClose:
		ch.closedByServer = true
		text := readReplyCodeAndText(a)
		c.completePendingRequests(text, 0, func(p *pendingRequest) bool { return p.channel == ch.number && p.replyMethod != channelCloseOk })
		for i := range c.events.Events {
			c.events.Events[i].RefusedWith = string(ch.refusals.closedWith)
		}
		c.events.AddDestinations(refusedIn(text))
	case connectionClose:
		c.closedByServer = true
		text := readReplyCodeAndText(a)
		c.completePendingRequests(text, 0, func(p *pendingRequest) bool { return p.replyMethod != connectionCloseOk })
		markShutdownNotice(&c.events, text)
	case channelCloseOk:
		c.completePendingRequests(closedBeforeReplyError, m, func(p *pendingRequest) bool { return p.channel == ch.number })
		c.forgetChannel(ch)
	case connectionCloseOk:
		c.completePendingRequests(closedBeforeReplyError, m, func(*pendingRequest) bool { return true })
	default:
		if p, found := c.pendingRequests.removeFirstMatch(ch.filterByExpectedReply(m)); found {
			e := replyEvent(p)
			e.ChangedRows = p.successMeansStored
			if m == connectionOpenOk {
				e.Client = c.libraryName
			}
			c.events.Add(e)
		}
	}
}

// markShutdownNotice marks the current frame if the server closes the connection with the reply code of a shutdown.
func markShutdownNotice(current *frame.EventBuffer, closeText string) {
	const connectionForced = "320"
	if !strings.HasPrefix(closeText, connectionForced) {
		return
	}
	if len(current.Events) == 0 {
		current.Add(frame.Event{Kind: frame.Part})
	}
	current.Events[0].ShutdownNotice = closeText
}

// beginServerMessage decodes the method that begins a message from the server.
func (c *Conversation) beginServerMessage(ch *channel, m method, a *arguments) {
	x := incompleteMessage{method: m}
	var consumer string
	var tag uint64
	if m == basicReturn {
		x.returnReason = readReplyCodeAndText(a)
	} else {
		if m == basicDeliver {
			consumer = a.ReadShortString()
		}
		tag = ch.connectionWideDeliveryTag(a.ReadUint(8))
		a.ReadBytes(1) // skip the flag "redelivered"
	}
	exchange, key := a.ReadShortString(), a.ReadShortString()
	x.message = newMessageForExchange(exchange, key)
	x.message.Consumer, x.message.DeliveryTag = consumer, tag
	ch.incompleteMessages[frame.FromServer] = x
	c.addIntermediateFrameEvent(ch, m)
}

// readConfirm handles the broker's ack or nack for the publish with the given tag. If multiple is true, the ack or
// nack also covers all earlier unconfirmed publishes.
func (c *Conversation) readConfirm(ch *channel, good bool, tag uint64, multiple bool) {
	fits := func(p *pendingRequest) bool {
		return p.channel == ch.number && p.replyMethod == basicAck && (p.deliveryTag == tag || multiple && (p.deliveryTag < tag || tag == 0))
	}
	for {
		p, found := c.pendingRequests.removeFirstMatch(fits)
		if !found {
			return
		}
		e := replyEvent(p)
		switch {
		case !good:
			e.Error = PublishRejectedError
		case p.returnReason != "":
			e.Error = "unroutable (" + p.returnReason + ")"
		default:
			e.ChangedRows = p.successMeansStored
		}
		c.events.Add(e)
		if !multiple {
			return
		}
	}
}
