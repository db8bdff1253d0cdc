package amqpwire

import (
	"strconv"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// readClientMethod decodes a method that the client sent.
func (c *Conversation) readClientMethod(ch *channel, m method, a *arguments) {
	switch m {
	case basicPublish:
		a.Take(2)
		exchange, key := a.ShortString(), a.ShortString()
		const mandatory = 1
		ch.contents[frame.FromClient] = content{
			method:    m,
			message:   messageTo(exchange, key),
			mandatory: a.Number(1)&mandatory != 0,
		}
		return
	case basicAck:
		c.readSettlement(ch, "ack", a, "multiple")
		return
	case basicNack:
		c.readSettlement(ch, "nack", a, "multiple", "requeue")
		return
	case basicReject:
		c.readSettlement(ch, "reject", a, "requeue")
		return
	case basicRecoverAsync:
		c.out.Begin(frame.OneWay, "basic.recover-async", nil)
		return
	case connectionTuneOk:
		a.Take(6) // channel-max and frame-max
		c.heartbeat = a.Number(2)
		return
	case channelCloseOk:
		c.forgetChannel(ch)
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
		c.beginTransaction(ch)
	case txCommit, txRollback:
		p.writes = ch.dirty && m == txCommit
		p.transaction = ch.transaction
		c.beginTransaction(ch)
	}
	if call.wantsNoAnswer(a) {
		c.out.Begin(frame.OneWay, p.label, nil)
		return
	}
	c.beginExchange(ch, p, nil)
}

// beginTransaction starts a new transaction on a channel. A transaction starts at tx.select and after each commit
// or rollback. AMQP transactions have no ids, so the codec numbers them per connection.
func (c *Conversation) beginTransaction(ch *channel) {
	c.transactions++
	ch.transaction, ch.dirty = strconv.Itoa(c.transactions), false
}

// readSettlement decodes a client's ack, nack or reject. The parameter bits lists the names of the flags that
// follow the delivery tag. Each flag that is set becomes a header of the event's message.
func (c *Conversation) readSettlement(ch *channel, label string, a *arguments, bits ...string) {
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

// publish adds the event for a complete message that the client has published.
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
			p.fingerprint = c.fingerprint(x.message)
		}
		c.beginExchange(ch, p, x.message)
		return
	}
	c.out.Begin(frame.OneWay, "publish", x.message)
}
