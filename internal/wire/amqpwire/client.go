package amqpwire

import (
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// readClientMethod decodes a method that the client sent.
func (c *Conversation) readClientMethod(ch *channel, m method, a *arguments) {
	switch m {
	case basicPublish:
		a.ReadBytes(2)
		exchange, key := a.ReadShortString(), a.ReadShortString()
		const mandatory = 1
		ch.incompleteMessages[frame.FromClient] = incompleteMessage{
			method:      m,
			message:     newMessageForExchange(exchange, key),
			isMandatory: a.ReadUint(1)&mandatory != 0,
			publish:     refusablePublish{exchange: exchange, routingKey: key},
		}
		return
	case basicAck:
		c.readAckOrReject(ch, "ack", a, "multiple")
		return
	case basicNack:
		c.readAckOrReject(ch, "nack", a, "multiple", "requeue")
		return
	case basicReject:
		c.readAckOrReject(ch, "reject", a, "requeue")
		return
	case basicRecoverAsync:
		c.events.BeginExchange(frame.OneWay, "basic.recover-async", nil)
		return
	case connectionStartOk:
		properties := readClientProperties(*a)
		c.libraryName, c.refusals.wantsBlockedNotes = libraryName(properties), slices.Contains(properties["capabilities.connection.blocked"], "true")
		return
	case connectionTuneOk:
		a.ReadBytes(6) // channel-max and frame-max
		c.heartbeatSeconds = a.ReadUint(2)
		return
	case channelCloseOk:
		c.forgetChannel(ch)
		return
	}
	call := specOfMethod(m)
	if call.label == "" {
		return
	}
	p := pendingRequest{label: call.label, replyMethod: call.replyMethod}
	switch m {
	case confirmSelect:
		ch.hasConfirmsEnabled = true
	case txSelect:
		c.beginTransaction(ch)
	case txCommit, txRollback:
		p.successMeansStored = ch.hasUncommittedPublish && m == txCommit
		p.transactionID = ch.transactionID
		c.beginTransaction(ch)
	}
	if call.hasNoWaitFlag(a) {
		c.events.BeginExchange(frame.OneWay, p.label, nil)
		return
	}
	c.beginExchange(ch, p, nil)
}

// beginTransaction starts a new transaction on a channel. A transaction starts at tx.select and after each commit
// or rollback. AMQP transactions have no ids, so the codec numbers them per connection.
func (c *Conversation) beginTransaction(ch *channel) {
	c.transactionCount++
	ch.transactionID, ch.hasUncommittedPublish = strconv.Itoa(c.transactionCount), false
}

// readAckOrReject decodes a client's ack, nack or reject. The parameter bits lists the names of the flags that
// follow the delivery tag. Each flag that is set becomes a header of the event's message.
func (c *Conversation) readAckOrReject(ch *channel, label string, a *arguments, bits ...string) {
	tag, set := a.ReadUint(8), a.ReadUint(1)
	m := &frame.Message{DeliveryTag: ch.connectionWideDeliveryTag(tag), Consumer: ch.consumerOf(ch.connectionWideDeliveryTag(tag))}
	for i, bit := range bits {
		if set&(1<<i) != 0 {
			if m.Header == nil {
				m.Header = map[string][]string{}
			}
			m.Header[bit] = []string{"true"}
		}
	}
	c.events.BeginExchange(frame.OneWay, label, m)
}

// addPublishEvent adds the event for a complete message that the client has published.
func (c *Conversation) addPublishEvent(ch *channel, x incompleteMessage) {
	if ch.transactionID != "" {
		ch.hasUncommittedPublish = true
		c.events.BeginExchange(frame.OneWay, "publish", x.message).BrokerTransactionID = ch.transactionID
		return
	}
	if ch.hasConfirmsEnabled {
		ch.publishCount++
		p := pendingRequest{label: "publish", replyMethod: basicAck, successMeansStored: true, deliveryTag: ch.publishCount}
		if x.isMandatory {
			p.messageHash = c.hashMessage(x.message)
		}
		c.beginExchange(ch, p, x.message)
		return
	}
	c.events.BeginExchange(frame.OneWay, "publish", x.message)
}
