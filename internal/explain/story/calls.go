package story

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// callChecks explains a consumer's call or mail that is missing, or repeated.
type callChecks struct{ settlementChecks }

// causeRules come before the consumer's general ones, whose advice is about transactions.
func (c callChecks) causeRules() []causeRule {
	const sendKey = "Send the event's id as an Idempotency-Key, or derive the Message-ID of a mail from it."
	return []causeRule{
		{properties.AppliedOnce, c.wasMarkedBeforeCall, Cause{"marked-before-call",
			"The consumer commits a change before its call. When the message comes again, it acknowledges it without the call.",
			"Skip a message only if its call is recorded as accepted, and let a claim expire. " + sendKey}},
		{properties.AppliedOnce, c.gaveUpCall, Cause{"call-given-up", "The call fails, and the consumer is done with the message all the same.",
			"Check the status of every answer. After an error that can pass, keep the message, and retry with a pause for as long as an outage can last."}},
		{properties.RepeatsHaveAKey, func() bool { return c.name == "" }, Cause{"message-id-changes",
			"The receiver cannot tell the repeat of a message from a new one.", "Derive the Message-ID from the outbox row. Most libraries create a new one for each attempt."}},
		{properties.RepeatsHaveAKey, func() bool { return true }, Cause{"call-without-key",
			"The receiver cannot tell the repeat of a call from a new one.", sendKey + " Do not create a new key for each attempt."}},
	}
}

// missingCall returns the line of the footprint whose call the destination has never accepted, or "".
func (c consumerChecks) missingCall() string {
	if !c.lacksOutput || len(c.trace.view.Trial.Called) == 0 {
		return ""
	}
	return history.FinalEffect(c.trace.whole, c.eventID, c.name).MissingCall
}

// lastSettlement returns nil unless the call is missing, and the consumer has answered the last delivery.
func (c callChecks) lastSettlement() *history.Exchange {
	if c.missingCall() == "" || len(c.deadLetterQueues()) > 0 {
		return nil
	}
	return c.settlement()
}

func (c callChecks) hasCallFailedBefore(answer *history.Exchange) bool {
	missing, _ := manifest.ParseEffect(c.missingCall()) // the trial has written it from an effect
	return c.hasFailedAt(faults.DestinationNamed(missing.Table), answer.First.Seq)
}

func (c callChecks) gaveUpCall() bool {
	answer := c.lastSettlement()
	return answer != nil && c.isGone() && c.hasCallFailedBefore(answer)
}

func (c callChecks) wasMarkedBeforeCall() bool {
	answer := c.lastSettlement()
	if answer == nil || !c.isLastDeliveryAcked() {
		return false
	}
	// An outage hides whether the consumer has dialed again. One that kept the message after the first failure does not ignore errors.
	if isTakenForDuplicate := len(c.deliveries) == 2 && c.foundDedupRecord(); c.hasCallFailedBefore(answer) && !isTakenForDuplicate {
		return false
	}
	return c.trace.anyCommit(func(tx history.Transaction) bool {
		isOfEarlierAttempt := tx.At > c.deliveries[0].SentAt() && tx.At < c.lastDelivery().SentAt()
		return tx.CommittedBy.ArrivedFrom(faults.Consumer) && isOfEarlierAttempt && eventpath.MayBeOf(c.trace.order, tx)
	})
}
