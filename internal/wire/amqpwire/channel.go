package amqpwire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

const (
	// maxChannels bounds the channels that are open at once. A RabbitMQ allows
	// 2047 unless it was told otherwise.
	maxChannels = 1 << 12
	// maxRuns limits how many runs of deliveries a channel remembers.
	maxRuns = 256
)

// channel is the state of one AMQP channel. Number 0 is the connection itself.
type channel struct {
	number   uint16
	contents [2]content // the incomplete message of each direction
	closed   bool       // the server has closed it, and ignores everything until the client's close-ok
	// confirming is true after confirm.select. published counts the publishes since then, so it is the delivery
	// tag of the latest one.
	confirming bool
	published  uint64
	// transaction is the number of the open transaction, or empty before tx.select. dirty is true when a publish
	// waits for the commit.
	transaction string
	dirty       bool
	runs        []deliveryRun
}

// awaits returns a filter for the exchanges of this channel that the method m ends.
func (ch *channel) awaits(m method) func(*pending) bool {
	return func(p *pending) bool { return p.channel == ch.number && p.reply == m }
}

// deliveryRun is a series of deliveries to one consumer, starting at a delivery tag. An ack carries only the tag, so the
// runs show which consumer it is from.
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
