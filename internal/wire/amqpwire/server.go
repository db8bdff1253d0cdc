package amqpwire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

// Refused is the error text for a published message that at least one destination queue rejected.
const Refused = "nack"

// closedBeforeAnswer is the error of a request that was still open when the client closed the channel or the connection.
const closedBeforeAnswer = "closed before the answer"

// readServerMethod decodes a method that the server sent.
func (c *Conversation) readServerMethod(ch *channel, m method, a *arguments) {
	switch m {
	case basicDeliver, basicGetOk, basicReturn:
		c.beginServerMessage(ch, m, a)
	case basicGetEmpty:
		if p, found := c.waiting.take(ch.awaits(basicGetOk)); found {
			e := reply(p)
			e.Idle = true
			c.out.Add(e)
		}
	case basicAck, basicNack:
		tag, multiple := a.Number(8), a.Number(1)&1 != 0
		c.readConfirm(ch, m == basicAck, tag, multiple)
	case channelClose:
		ch.closed = true
		c.endExchanges(readReason(a), 0, func(p *pending) bool { return p.channel == ch.number && p.reply != channelCloseOk })
	case connectionClose:
		c.closed = true
		c.endExchanges(readReason(a), 0, func(p *pending) bool { return p.reply != connectionCloseOk })
	case channelCloseOk:
		c.endExchanges(closedBeforeAnswer, m, func(p *pending) bool { return p.channel == ch.number })
		c.forgetChannel(ch)
	case connectionCloseOk:
		c.endExchanges(closedBeforeAnswer, m, func(*pending) bool { return true })
	default:
		if p, found := c.waiting.take(ch.awaits(m)); found {
			e := reply(p)
			e.Write = p.writes
			c.out.Add(e)
		}
	}
}

// beginServerMessage decodes the method that begins a message from the server.
func (c *Conversation) beginServerMessage(ch *channel, m method, a *arguments) {
	x := content{method: m}
	var consumer string
	var tag uint64
	if m == basicReturn {
		x.reason = readReason(a)
	} else {
		if m == basicDeliver {
			consumer = a.ShortString()
		}
		tag = ch.tag(a.Number(8))
		a.Take(1) // redelivered
	}
	exchange, key := a.ShortString(), a.ShortString()
	x.message = messageTo(exchange, key)
	x.message.Consumer, x.message.Tag = consumer, tag
	ch.contents[frame.FromServer] = x
	c.addPart(ch, m)
}

// readConfirm handles the broker's ack or nack for one publish, or for all unconfirmed publishes up to that one.
func (c *Conversation) readConfirm(ch *channel, good bool, tag uint64, multiple bool) {
	fits := func(p *pending) bool {
		return p.channel == ch.number && p.reply == basicAck && (p.tag == tag || multiple && (p.tag < tag || tag == 0))
	}
	for {
		p, found := c.waiting.take(fits)
		if !found {
			return
		}
		e := reply(p)
		switch {
		case !good:
			e.Error = Refused
		case p.returnReason != "":
			e.Error = "unroutable (" + p.returnReason + ")"
		default:
			e.Write = p.writes
		}
		c.out.Add(e)
		if !multiple {
			return
		}
	}
}
