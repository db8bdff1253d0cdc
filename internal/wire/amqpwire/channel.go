package amqpwire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

const (
	// maxChannels is the maximum number of open channels. RabbitMQ allows 2047 by default.
	maxChannels = 1 << 12
	// maxRuns is the maximum number of deliveryRun entries that a channel remembers.
	maxRuns = 256
)

// channel is the state of one AMQP channel. Number 0 is the connection itself.
type channel struct {
	number   uint16
	contents [2]content // the incomplete message of each direction
	closed   bool       // the server has closed it, and ignores everything until the client's close-ok
	// confirming is true after the client has sent confirm.select. publishCount is the number of publishes after
	// confirm.select, which equals the delivery tag of the latest publish.
	confirming bool
	published  uint64
	// transaction is the number of the open transaction, or empty before tx.select. hasUncommittedPublish is true
	// if that transaction contains a publish.
	transaction string
	dirty       bool
	runs        []deliveryRun
}

// awaits returns a filter that matches this channel's requests that wait for the reply method m.
func (ch *channel) awaits(m method) func(*pending) bool {
	return func(p *pending) bool { return p.channel == ch.number && p.reply == m }
}

// deliveryRun is a series of consecutive deliveries to one consumer. An ack carries only a delivery tag, so the
// codec looks up the tag in these series to find the consumer.
type deliveryRun struct {
	from     uint64
	consumer string
}

// tag turns a channel's delivery tag into one that is unique on the connection. No channel delivers enough
// messages for two tags to collide.
func (ch *channel) tag(onChannel uint64) uint64 { return uint64(ch.number)<<48 | onChannel }

func (ch *channel) recordDelivery(m *frame.Message) {
	if n := len(ch.runs); n > 0 && ch.runs[n-1].consumer == m.Consumer {
		return
	}
	if len(ch.runs) == maxRuns {
		ch.runs = ch.runs[1:]
	}
	ch.runs = append(ch.runs, deliveryRun{m.Tag, m.Consumer})
}

func (ch *channel) consumerOf(tag uint64) string {
	for i := len(ch.runs) - 1; i >= 0; i-- {
		if ch.runs[i].from <= tag {
			return ch.runs[i].consumer
		}
	}
	return ""
}
