package amqpwire

import (
	"strconv"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// asked takes a client's method.
func (c *Conversation) asked(ch *channel, m method, a *arguments) {
	switch m {
	case basicPublish:
		a.Take(2)
		exchange, key := a.Short(), a.Short()
		const mandatory = 1
		ch.contents[frame.FromClient] = content{
			method:    m,
			message:   messageTo(exchange, key),
			mandatory: a.Number(1)&mandatory != 0,
		}
		return
	case basicAck:
		c.settled(ch, "ack", a, "multiple")
		return
	case basicNack:
		c.settled(ch, "nack", a, "multiple", "requeue")
		return
	case basicReject:
		c.settled(ch, "reject", a, "requeue")
		return
	case basicRecoverAsync:
		c.out.Begin(frame.OneWay, "basic.recover-async", nil)
		return
	case connectionTuneOk:
		a.Take(6) // the most channels, and the longest frame
		c.heartbeat = a.Number(2)
		return
	case channelCloseOk:
		c.forget(ch)
		return
	}
	call := callOf(m)
	if call.label == "" {
		return
	}
	p := pending{label: call.label, reply: call.reply}
	switch m {
	case confirmSelect:
		ch.confirming = true
	case txSelect:
		c.transact(ch)
	case txCommit, txRollback:
		p.writes = ch.dirty && m == txCommit
		p.transaction = ch.transaction
		c.transact(ch)
	}
	if call.silent(a) {
		c.out.Begin(frame.OneWay, p.label, nil)
		return
	}
	c.ask(ch, p, nil)
}

// transact begins a transaction on a channel, as tx.select does, and the end of the one before.
// AMQP has no names for them: each has a number on its connection.
func (c *Conversation) transact(ch *channel) {
	c.transactions++
	ch.transaction, ch.dirty = strconv.Itoa(c.transactions), false
}

// settled takes what a client says of a delivery, or of all up to it. Bits names
// the bits behind the delivery tag; those that are set are told as headers.
func (c *Conversation) settled(ch *channel, label string, a *arguments, bits ...string) {
	tag, set := a.Number(8), a.Number(1)
	m := &frame.Message{Tag: ch.tag(tag), Consumer: ch.consumerOf(ch.tag(tag))}
	for i, bit := range bits {
		if set&(1<<i) != 0 {
			if m.Header == nil {
				m.Header = map[string][]string{}
			}
			m.Header[bit] = []string{"true"}
		}
	}
	c.out.Begin(frame.OneWay, label, m)
}

// publish takes a client's message that is whole.
func (c *Conversation) publish(ch *channel, x content) {
	if ch.transaction != "" {
		ch.dirty = true
		c.out.Begin(frame.OneWay, "publish", x.message).Transaction = ch.transaction
		return
	}
	if ch.confirming {
		ch.published++
		p := pending{label: "publish", reply: basicAck, writes: true, tag: ch.published}
		if x.mandatory {
			p.mark = c.mark(x.message)
		}
		c.ask(ch, p, x.message)
		return
	}
	c.out.Begin(frame.OneWay, "publish", x.message)
}
