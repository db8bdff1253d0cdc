package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	deadLettered     = "dead-lettered"
	messageRejected  = "message-rejected"
	ackAfterError    = "ack-after-error"
	leftUnsettled    = "message-left-unsettled"
	deliveriesRunOut = "deliveries-run-out"
)

// settlementChecks explains a missing effect by what the consumer did with the message.
type settlementChecks struct{ consumerChecks }

func (c settlementChecks) deadLetterRule() causeRule {
	return causeRule{properties.AppliedOnce, func() bool { return len(c.deadLetterQueues()) > 0 }, Cause{deadLettered,
		"The message is parked in a dead-letter queue, and nothing brings it back.",
		"After an error that can pass, retry with a pause for as long as an outage can last. If somebody replays that queue, accept it with limits.dead-letters."}}
}

func (c settlementChecks) causeRules() []causeRule {
	const once = properties.AppliedOnce
	when := func(check func() bool) func() bool {
		return func() bool { return c.lacksOutput && len(c.deliveries) > 0 && check() }
	}
	return slices.Concat(c.unkeptRules(), []causeRule{
		{once, c.startedAtNewestOffset, Cause{"starts-at-newest-offset", "The consumer dies before its first offset commit, and its next process starts at the newest message.",
			"Set auto.offset.reset to earliest, or the same setting of your client, such as fromBeginning."}},
		{once, when(c.wasRejected), Cause{messageRejected, "The consumer rejects the message without applying it, and does not get it again.",
			"After an error that can pass, requeue the message with a pause and without a limit. Reject for good only a message that can never succeed."}},
		{once, when(c.ackedAfterFailure), Cause{ackAfterError, "The consumer acknowledges the message after its work on it has failed.",
			"Acknowledge only after the commit. After an error that can pass, retry with a pause for as long as an outage can last."}},
		{once, when(c.skippedRedelivery), Cause{"redelivery-skipped", "An attempt is interrupted. When the message comes again, the consumer acknowledges it without applying it.",
			"Skip an event only if its own id was stored in the transaction of its effect. A cache, an earlier commit or the highest id so far does not prove the effect. Let a claim expire."}},
		{once, when(c.committedLaterOffset), Cause{"offset-skipped", "The consumer goes on without the effect, and commits a later offset, which covers this message too.",
			"After an error, retry the record or seek back to it. Turn automatic commits off, and commit an offset only when all records before it are applied."}},
		{once, c.neverAcknowledges, Cause{"auto-ack", "The consumer never acknowledges, so each message leaves its queue as soon as it is sent.",
			"Subscribe with manual acknowledgements (auto_ack or noAck off), and acknowledge after the commit."}},
		{once, when(c.usedUpDeliveries), Cause{deliveriesRunOut, "The deliveries of the message end, although the consumer has never acknowledged it.",
			"Raise the limit on deliveries, such as delivery-limit, max_deliver or maxReceiveCount, and pause between attempts."}},
		{once, when(c.leftUnsettled), Cause{leftUnsettled, "After a failure the consumer neither tries the message again nor returns it to its queue.",
			"Catch every error of the handler. Then requeue the message, seek back to it, or exit the process. The pending entries of a stream must be claimed, as with XAUTOCLAIM."}},
	})
}

// deadLetterQueues needs the whole history, because the queues are read at its end.
func (c settlementChecks) deadLetterQueues() []string {
	t := c.trace
	if !c.lacksOutput || t.cameInTheEnd {
		return nil
	}
	return history.ParkingOf(t.whole.Events).QueuesOf(c.eventID, c.name, func(consumer string) bool {
		return t.view.Trial.Applies(consumer, c.logEntry(c.eventID).Type) && history.CountEffects(t.ledgers.effects, c.eventID, consumer) == 0
	})
}

func (c settlementChecks) logEntry(eventID string) history.Message {
	log := c.trace.ledgers.brokerLog
	if i := slices.IndexFunc(log, func(m history.Message) bool { return m.EventID == eventID }); i >= 0 {
		return log[i]
	}
	return history.Message{}
}

// nameQueueIn adds the queue and the attempts to the cause of a parked message.
func (c settlementChecks) nameQueueIn(cause *Cause) {
	queues := c.deadLetterQueues()
	cause.What = fmt.Sprintf("The message is parked in the dead-letter queue %s, and nothing brings it back.%s", strings.Join(queues, " or "), c.describeAttempts())
	cause.Mend = strings.Replace(cause.Mend, "limits.dead-letters", fmt.Sprintf("limits: {dead-letters: %q}", strings.Join(queues, ", ")), 1)
	if len(c.trace.view.FiredFaults) == 0 {
		cause.Mend = "No fault was injected, so correct the error that the consumer's log shows for this message."
	}
}

// describeAttempts counts deliveries, because the retries inside a process may leave no traffic. A delivery after the
// consumer's last copy of the message is one from the dead-letter topic.
func (c settlementChecks) describeAttempts() string {
	deliveries := c.deliveries
	lastCopy := c.trace.exchanges.Last(func(x *history.Exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && isPublish(x) && x.Message().EventID == c.eventID
	})
	if lastCopy != nil && c.hasOffsets() {
		deliveries = slices.DeleteFunc(slices.Clone(deliveries), func(x *history.Exchange) bool { return x.SentAt() > lastCopy.SentAt() })
	}
	switch n := len(deliveries); n {
	case 0:
		return ""
	case 1:
		return " It had 1 delivery attempt."
	default:
		return fmt.Sprintf(" It had %d delivery attempts in %s.", n, formatSpan(deliveries[n-1].SentAt()-deliveries[0].SentAt()))
	}
}

// settlement returns the consumer's answer to the last delivery, or nil.
func (c settlementChecks) settlement() *history.Exchange {
	if len(c.deliveries) == 0 {
		return nil
	}
	return c.trace.exchanges.First(func(x *history.Exchange) bool {
		return x.SentKind().SettlesDelivery() && x.Arrival() != nil && c.refersTo(x, c.lastDelivery())
	})
}

// addSettlementTo says what the consumer did with the message, for the causes whose names do not.
func (c settlementChecks) addSettlementTo(cause *Cause) {
	switch answer := c.settlement(); {
	case answer == nil || !c.lacksOutput:
	case cause.Name == gaveUpAfterError && answer.SentKind() != label.KindAck:
		cause.What = "The consumer rejects the message after a server's error, and does not get it again." + c.describeAttempts()
		cause.Mend = "After an error that can pass, requeue the message with a pause. Reject for good only a message that can never succeed."
	case cause.Name == gaveUpAfterError:
		cause.What = "The consumer acknowledges the message although a server's error has prevented its effect."
		cause.Mend = "Acknowledge only after the commit, and retry after every error that can pass."
	case c.ackedAfterFailure():
		cause.What += " Its work in " + c.trace.view.Database.Noun + " had already failed."
		cause.Mend += " Retry or requeue the message instead."
	}
	if c.isHandedOver {
		cause.What += " That message is a second job, which the consumer has added for the event."
	}
	if c.lacksOutput && c.hasOffsets() {
		cause.Mend += " In Kafka the offset commit acknowledges, so turn automatic commits off, and retry a failed record or seek back to it."
	}
}

// hasOffsets reports whether the broker names the message by a partition and an offset.
func (c settlementChecks) hasOffsets() bool {
	return strings.Contains(c.logEntry(c.eventID).Stored, "@")
}

// backlogs returns what the broker holds for this consumer, or for all if it knows none by that name.
func (c settlementChecks) backlogs(v *history.View) []history.Backlog {
	all := v.LatestReading(history.LedgerBroker).Broker
	if i := slices.IndexFunc(all, func(b history.Backlog) bool { return b.Consumer == c.name }); i >= 0 {
		return all[i : i+1]
	}
	return all
}

// isGone reports whether the broker will not deliver the message again.
func (c settlementChecks) isGone() bool {
	list := c.backlogs(c.trace.view)
	return !c.trace.cameInTheEnd && len(list) > 0 && !slices.ContainsFunc(list, func(b history.Backlog) bool { return b.Holds() || b.Abandoned })
}

func (c settlementChecks) startedAtNewestOffset() bool {
	return c.lacksOutput && slices.ContainsFunc(c.backlogs(c.trace.view), func(b history.Backlog) bool { return b.PassedOver > 0 })
}

func (c settlementChecks) wasRejected() bool {
	answer := c.settlement()
	return answer != nil && answer.SentKind() != label.KindAck && c.isGone()
}

func (c settlementChecks) isLastDeliveryAcked() bool {
	answer := c.settlement()
	return answer != nil && answer.SentKind() == label.KindAck && c.settledWithoutOutput()
}

func (c settlementChecks) ackedAfterFailure() bool {
	return c.isLastDeliveryAcked() && !c.foundDedupRecord() && c.hasFailedAt(faults.Postgres, c.settlement().First.Seq)
}

// skippedRedelivery reports whether a fault hit the consumer between two deliveries, and the second had no failure. A
// consumer that has not reached the database since a cut may have failed without any traffic.
func (c settlementChecks) skippedRedelivery() bool {
	if c.firstFault == nil || c.trace.cameInTheEnd || !c.isLastDeliveryAcked() {
		return false
	}
	ack := c.settlement()
	isWell := endsProcess(c.firstFault.Fault) || c.anyQueryAfterDelivery(func(x *history.Exchange) bool { return x.ReplyDelivered() && x.SentAt() < ack.SentAt() })
	return isWell && c.deliveries[0].SentAt() < c.firstFault.At && c.firstFault.At < c.lastDelivery().SentAt()
}

// committedLaterOffset looks at the whole history, because the later record may be that of a probe's order.
func (c settlementChecks) committedLaterOffset() bool {
	if !c.hasOffsets() || c.trace.cameInTheEnd || c.settlement() != nil {
		return false
	}
	if baseline := c.trace.view.Trial.Baseline; c.firstFault == nil || baseline != nil && baseline.Later > 0 {
		return false
	}
	whole := c.trace.whole
	isCovered := c.isGone() || !slices.ContainsFunc(c.backlogs(whole), history.Backlog.Holds)
	return isCovered && whole.ExchangesAsSent().Any(func(x *history.Exchange) bool {
		movesOffset := x.SentKind() == label.KindAck && x.Succeeded() && !x.Label.IsIdle()
		return movesOffset && x.Program() == c.lastDelivery().Program() && x.SentAt() > c.lastDelivery().SentAt()
	})
}

// neverAcknowledges reports whether an AMQP consumer has applied an event, and has settled no delivery in the whole trial.
func (c settlementChecks) neverAcknowledges() bool {
	if !c.lacksOutput || c.firstFault == nil || !c.isGone() {
		return false
	}
	whole, program := c.trace.whole, c.trace.view.Trial.ProgramWith(c.name)
	hasSent := func(matches func(label.Kind) bool) bool {
		return whole.ExchangesAsSent().Any(func(x *history.Exchange) bool { return x.Program() == program && matches(x.SentKind()) })
	}
	wasSent := c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindDeliver && x.Message().EventID == c.eventID
	})
	hasApplied := slices.ContainsFunc(readLedgers(whole).effects, func(e history.Effect) bool { return e.Consumer == c.name && e.Count > 0 })
	isAutomatic := hasApplied && hasSent(func(k label.Kind) bool { return k == label.KindSubscribe }) && !hasSent(label.Kind.SettlesDelivery)
	return wasSent && isAutomatic
}

// usedUpDeliveries requires that nothing was acknowledged since, because one acknowledgement may cover earlier messages.
func (c settlementChecks) usedUpDeliveries() bool {
	if len(c.deliveries) < 2 || c.hasOffsets() {
		return false
	}
	return c.isGone() && !c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindAck && x.SentAt() > c.deliveries[0].SentAt()
	})
}

// leftUnsettled reports whether the process has kept the message since a failure, and no longer works on it. A stream of Redis
// keeps it even for a process that has died.
func (c settlementChecks) leftUnsettled() bool {
	t := c.trace
	if c.settlement() != nil || c.lastDelivery().SentAt() > t.secondHalfOfWait() {
		return false
	}
	if !t.hasRunSince(c.lastDelivery().Instance(), c.lastDelivery().First) {
		pullsAgain := t.exchanges.Any(func(x *history.Exchange) bool {
			return x.Program() == c.lastDelivery().Program() && x.SentKind() == label.KindPull && t.hasRunSince(x.Instance(), x.First)
		})
		return pullsAgain && slices.ContainsFunc(c.backlogs(t.view), func(b history.Backlog) bool { return b.Untimed && b.Unacked > 0 })
	}
	isAtWork := c.anyQueryAfterDelivery(func(x *history.Exchange) bool {
		return x.SentAt() > t.secondHalfOfWait() && (x.Refused() || x.Writes())
	})
	return !isAtWork && c.hasFailedAt(faults.Postgres, len(t.view.Events)) && slices.ContainsFunc(c.backlogs(t.view), history.Backlog.Holds)
}
