package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// This file has the checks for how a role handles an error that outboxtest has caused.

// isInjected reports whether a refusal of outboxtest has caused the error.
func (e serverError) isInjected() bool { return e.exists() && e.Answer.Wire.RefusedWith != "" }

// injectedErrors returns the requests of the owing role that the faults of the order's trace have refused.
func (t *orderTrace) injectedErrors() history.Exchanges {
	refusal := t.firstFault(t.owingRole, faults.Refuse)
	return slices.DeleteFunc(slices.Clone(t.exchanges), func(x *history.Exchange) bool {
		return refusal == nil || x.Role() != t.owingRole || !x.Refused() || x.Answer.Wire.RefusedWith == "" || x.Answer.Seq < refusal.Seq
	})
}

// publisherGaveUpAfterRefusal reports whether the publisher took the row out of the outbox after it had got the
// injected error. That error hit the event's last publish, or a statement between the order's commit and any publish.
func (c errorChecks) publisherGaveUpAfterRefusal() bool {
	t, p := c.trace, c.publisher
	if !c.isInjected() || !c.ReplyDelivered() || t.firstFault(p.role, faults.Refuse) == nil {
		return false
	}
	concernsOrder := c.SentKind() == label.KindPublish && c.MentionsOrder(t.order) || len(t.publishes) == 0 && c.SentAt() > t.orderCommit.At
	// The pending query may still count a row that is marked as failed, but the relay has then passed it over.
	hasLeftOutbox := t.ledgers.nothingPending() || t.outcome == history.Lost && c.SentAt() < t.secondHalfOfWait()
	return concernsOrder && len(p.outboxRowUpdates) > 0 && p.lastUpdate.CommittedBy.Request.Seq > c.Reply.Seq && hasLeftOutbox
}

// consumerGaveUpAfterRefusal reports whether the consumer settled the message for good, and only after it had got the
// injected error. A consumer that acknowledges first loses the effect whatever it makes of the error.
func (c errorChecks) consumerGaveUpAfterRefusal() bool {
	return c.isInjected() && c.ReplyDelivered() && c.consumerGaveUp() && !c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return c.consumer.isAck(x, c.consumer.deliveries) && x.First.Seq < c.Reply.Seq
	})
}

// keepsReadOnlyConnection reports whether a fault has made a connection of the role read-only, and the role went on
// using it until the wait ended. After a failover the error is PostgreSQL's own.
func (c errorChecks) keepsReadOnlyConnection() bool {
	hasFault := slices.ContainsFunc(c.trace.view.Faults, func(f history.FaultRecord) bool {
		return f.Fired != nil && (f.Kind == faults.Refuse || f.Kind == faults.Failover)
	})
	return hasFault && c.isReadOnlyError() && c.connectionKeepsFailingWith(c.ErrorCode())
}

// staysInAbortedTransaction reports whether the connection of the injected error still had its aborted transaction
// when the wait ended.
func (c errorChecks) staysInAbortedTransaction() bool {
	return c.isInjected() && c.connectionKeepsFailingWith(transactionAbortedCode) && !c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.Conn == c.Conn && x.SentAt() > c.SentAt() && x.Answer != nil && x.Answer.Wire.Ended != ""
	})
}

// connectionKeepsFailingWith reports whether the requests on the error's connection got an error with the code several
// times, and still in the second half of the wait.
func (c errorChecks) connectionKeepsFailingWith(code string) bool {
	failed := slices.DeleteFunc(slices.Clone(c.trace.exchanges), func(x *history.Exchange) bool { return x.Conn != c.Conn || !x.Refused() || x.ErrorCode() != code })
	return len(failed) >= minRepeatedErrors && failed[len(failed)-1].SentAt() > c.trace.secondHalfOfWait()
}

// neverRepeatsRefusedRequest reports whether the instance never again sent a request like the one that got the injected
// error. Its other work, such as a heartbeat, may have gone on.
func (c errorChecks) neverRepeatsRefusedRequest() bool {
	return c.isInjected() && c.SentAt() < c.trace.secondHalfOfWait() && !c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.Instance() == c.Instance() && x.SentLabel() == c.SentLabel() && x.SentAt() > c.Answer.At
	})
}
