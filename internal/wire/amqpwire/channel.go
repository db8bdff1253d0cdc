package amqpwire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

const (
	// maxChannels is the maximum number of open channels. RabbitMQ allows 2047 by default.
	maxChannels = 1 << 12
	// maxDeliveryTagRanges is the maximum number of deliveryTagRange entries that a channel remembers.
	maxDeliveryTagRanges = 256
)

// channel is the state of one AMQP channel. In AMQP, channel 0 stands for the whole connection.
type channel struct {
	number             uint16
	incompleteMessages [2]incompleteMessage // the incomplete message of each direction
	closedByServer     bool                 // the server has closed the channel, and ignores everything until the client's close-ok
	// hasConfirmsEnabled is true after the client has sent confirm.select. publishCount is the number of publishes after
	// confirm.select, which equals the delivery tag of the latest publish.
	hasConfirmsEnabled bool
	publishCount       uint64
	// transactionID is the number of the open transaction, or empty before tx.select. hasUncommittedPublish is true
	// if that transaction contains a publish.
	transactionID         string
	hasUncommittedPublish bool
	deliveryTagRanges     []deliveryTagRange
	refusals              channelRefusals
}

// filterByExpectedReply returns a filter that matches this channel's requests that wait for the reply method m.
func (ch *channel) filterByExpectedReply(m method) func(*pendingRequest) bool {
	return func(p *pendingRequest) bool { return p.channel == ch.number && p.replyMethod == m }
}

// deliveryTagRange is a series of consecutive deliveries to one consumer. An ack carries only a delivery tag. To find
// the consumer of an ack, the codec looks for the series that contains this tag.
type deliveryTagRange struct {
	firstTag uint64
	consumer string
}

// connectionWideDeliveryTag turns a channel's delivery tag into one that is unique on the connection. No channel delivers enough
// messages for two tags to collide.
func (ch *channel) connectionWideDeliveryTag(onChannel uint64) uint64 {
	return uint64(ch.number)<<48 | onChannel
}

func (ch *channel) recordDelivery(m *frame.Message) {
	if n := len(ch.deliveryTagRanges); n > 0 && ch.deliveryTagRanges[n-1].consumer == m.Consumer {
		return
	}
	if len(ch.deliveryTagRanges) == maxDeliveryTagRanges {
		ch.deliveryTagRanges = ch.deliveryTagRanges[1:]
	}
	ch.deliveryTagRanges = append(ch.deliveryTagRanges, deliveryTagRange{m.DeliveryTag, m.Consumer})
}

func (ch *channel) consumerOf(tag uint64) string {
	for i := len(ch.deliveryTagRanges) - 1; i >= 0; i-- {
		if ch.deliveryTagRanges[i].firstTag <= tag {
			return ch.deliveryTagRanges[i].consumer
		}
	}
	return ""
}
