package story

import (
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

// unkeptRules explain a missing effect by a broker that does not keep a message until it is acknowledged.
func (c settlementChecks) unkeptRules() []causeRule {
	return []causeRule{
		{properties.AppliedOnce, func() bool { return c.isLostAfterPublishWith(brokers.NotKept) }, Cause{"channel-keeps-nothing",
			"The event goes out by Pub/Sub, which keeps nothing for a subscriber that is away or fails.",
			"Publish to a stream. Read it in a consumer group, and acknowledge after the commit."}},
		{properties.AppliedOnce, c.wasTakenWithoutAck, Cause{"taken-before-effect",
			"The consumer pops the message from its list, and nothing delivers it again when its work is interrupted.",
			"Move the message to a second list with BLMOVE, remove it after the commit, and requeue what a dead consumer has left there. If your library cannot, send the outbox row again until its effect has committed."}},
	}
}

func (c settlementChecks) isLostAfterPublishWith(flag brokers.Answers) bool {
	t := c.trace
	if !c.lacksOutput || t.cameInTheEnd || len(t.view.FiredFaults) == 0 {
		return false
	}
	return t.exchanges.Any(func(x *history.Exchange) bool {
		return x.Message().Answers&flag != 0 && x.Message().EventID == c.eventID
	})
}

// wasTakenWithoutAck needs no delivery, because a fault may have dropped the reply to the pop.
func (c settlementChecks) wasTakenWithoutAck() bool {
	if !c.isLostAfterPublishWith(brokers.GoneWhenTaken) || len(c.deadLetterQueues()) > 0 {
		return false
	}
	return c.isGone() && c.settlement() == nil && !c.trace.exchanges.Any(c.mayBeAck)
}
