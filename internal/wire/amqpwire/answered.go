package amqpwire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

// Refused is the error of a publish that no queue took, or not each queue that it was for.
const Refused = "nack"

// unanswered is the error of what the server owed an answer when the client
// closed the channel or the connection.
const unanswered = "closed before the answer"

// answered takes a server's method.
func (c *Conversation) answered(ch *channel, m method, a *arguments) {
	switch m {
	case basicDeliver, basicGetOk, basicReturn:
		c.arriving(ch, m, a)
	case basicGetEmpty:
		if p, found := c.waiting.take(ch.awaits(basicGetOk)); found {
			e := reply(p)
			e.Idle = true
			c.out.Tell(e)
		}
	case basicAck, basicNack:
		tag, multiple := a.Number(8), a.Number(1)&1 != 0
		c.confirmed(ch, m == basicAck, tag, multiple)
	case channelClose:
		ch.closed = true
		c.end(reason(a), 0, func(p *pending) bool { return p.channel == ch.number && p.reply != channelCloseOk })
	case connectionClose:
		c.closed = true
		c.end(reason(a), 0, func(p *pending) bool { return p.reply != connectionCloseOk })
	case channelCloseOk:
		c.end(unanswered, m, func(p *pending) bool { return p.channel == ch.number })
		c.forget(ch)
	case connectionCloseOk:
		c.end(unanswered, m, func(*pending) bool { return true })
	default:
		if p, found := c.waiting.take(ch.awaits(m)); found {
			e := reply(p)
			e.Write = p.writes
			c.out.Tell(e)
		}
	}
}

// arriving takes the method that a message from the server begins with.
func (c *Conversation) arriving(ch *channel, m method, a *arguments) {
	x := content{method: m}
	var consumer string
	var tag uint64
	if m == basicReturn {
		x.reason = reason(a)
	} else {
		if m == basicDeliver {
			consumer = a.Short()
		}
		tag = ch.tag(a.Number(8))
		a.Take(1) // redelivered
	}
	exchange, key := a.Short(), a.Short()
	x.message = messageTo(exchange, key)
	x.message.Consumer, x.message.Tag = consumer, tag
	ch.contents[frame.FromServer] = x
	c.part(ch, m)
}

// confirmed takes what the broker says of a publish, or of all up to it that it
// has said nothing of yet.
func (c *Conversation) confirmed(ch *channel, good bool, tag uint64, multiple bool) {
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
		case p.returned != "":
			e.Error = "unroutable (" + p.returned + ")"
		default:
			e.Write = p.writes
		}
		c.out.Tell(e)
		if !multiple {
			return
		}
	}
}
