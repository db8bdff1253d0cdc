package story

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// A job often only adds a second job, which does the work and names no event. The first job's acknowledgement is then correct.

func isFollowUpPublish(x *history.Exchange) bool {
	isOwn := x.ArrivedFrom(faults.Consumer) && x.Link.Server == faults.Broker
	return isOwn && isPublish(x) && len(x.CarriedEvents) == 0
}

func isFollowUpDelivery(x *history.Exchange) bool {
	return x.SentKind() == label.KindDeliver && x.Role() == faults.Consumer && len(x.CarriedEvents) == 0
}

// handOver returns the message that the consumer has sent to itself between a delivery and its acknowledgement, or nil. What it sends
// before the first order too is a heartbeat.
func (c consumerChecks) handOver(delivery, ack *history.Exchange) *history.Exchange {
	all := c.trace.exchanges
	isHeartbeat := func(x *history.Exchange) bool {
		first := all.First(func(y *history.Exchange) bool { return isFollowUpPublish(y) && y.Message().Route == x.Message().Route })
		return len(c.trace.view.Calls) > 0 && first.First.Seq < c.trace.view.Calls[0].Seq
	}
	publish := all.First(func(x *history.Exchange) bool {
		isBetween := x.First.Seq > delivery.Sent().Seq && x.First.Seq < ack.First.Seq
		return isBetween && isFollowUpPublish(x) && !x.Refused()
	})
	if publish == nil || isHeartbeat(publish) || !all.Any(isFollowUpDelivery) {
		return nil
	}
	return publish
}

// deliveryOf returns nil unless the message was the only one of its kind on its way, because only their order links the two.
func (c consumerChecks) deliveryOf(handOver *history.Exchange) *history.Exchange {
	onTheirWay := 0
	for _, x := range c.trace.exchanges {
		switch {
		case isFollowUpPublish(x):
			onTheirWay++
		case !isFollowUpDelivery(x):
		case x.Sent().Seq < handOver.First.Seq:
			onTheirWay = max(0, onTheirWay-1)
		case onTheirWay == 1 && x.Arrival() != nil:
			return x
		default:
			return nil
		}
	}
	return nil
}

// followHandOvers replaces the deliveries by that of the last message in the chain. It returns the acknowledgement that has ended the
// work, or nil.
func (c *consumerChecks) followHandOvers() *history.Exchange {
	for {
		ack := c.firstAck()
		if ack == nil || !c.lacksOutput {
			return ack
		}
		publish := c.handOver(c.deliveries[0], ack)
		if publish == nil {
			return ack
		}
		next := c.deliveryOf(publish)
		if next == nil {
			return nil
		}
		c.deliveries, c.isHandedOver = history.Exchanges{next}, true
	}
}
