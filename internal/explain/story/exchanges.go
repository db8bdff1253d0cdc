package story

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// exchange adds to a [history.Exchange] the message that was sent, its label and its time.
type exchange struct {
	history.Exchange
	sentMessage *history.Wire
	// sentLabel is the label of the request, which never ends in " idle". finalLabel ends in " idle" if the reply
	// showed that the request found or changed nothing.
	sentLabel, finalLabel label.Label
	sentAt                time.Duration
	// before is what had happened on the exchange's connection when the exchange was sent.
	before connectionState
}

// connectionState sums up the exchanges of one connection so far.
type connectionState struct {
	// hasWorkToUndo means that the open transaction has written or failed. Some relays end every poll with a rollback.
	hasWorkToUndo       bool
	hasPublishedOrAcked bool
}

func (s connectionState) after(x exchange) connectionState {
	if x.Answer != nil {
		s.hasWorkToUndo = x.Answer.Wire.Ended == "" && (s.hasWorkToUndo || x.Answer.Wire.Write || x.Refused())
	}
	s.hasPublishedOrAcked = s.hasPublishedOrAcked || x.sentLabel == label.Publish || x.sentLabel == label.Ack
	return s
}

func newExchange(x history.Exchange, before connectionState) exchange {
	sent := x.Sent()
	if label.Of(sent.Wire.Label) == label.Get && x.ReplyDelivered() && len(x.Reply.Wire.Carried()) > 0 {
		return exchange{x, x.Reply.Wire, label.Deliver, label.Deliver, sent.At, before} // the reply is a delivery
	}
	return exchange{x, sent.Wire, label.Of(sent.Wire.Label), label.Of(x.Label), sent.At, before}
}

// orders lists the orders that the message names.
func (x exchange) orders() (list []string) {
	for _, c := range x.sentMessage.Carried() {
		if c.Order != "" {
			list = append(list, c.Order)
		}
	}
	return slices.Compact(append(list, x.sentMessage.Orders...))
}

func (x exchange) mentionsOrder(order string) bool { return slices.Contains(x.orders(), order) }

// isStatement reports whether the request is an SQL statement with this verb and a table or function.
func (x exchange) isStatement(verb label.Label) bool {
	return x.sentLabel.Verb() == verb && x.sentLabel != verb
}

// settlesMessage reports whether a consumer acknowledges a message, or hands it back to the broker.
func (x exchange) settlesMessage() bool {
	return slices.Contains([]label.Label{label.Ack, label.Nack, label.Nak, label.Reject, label.Term}, x.sentLabel)
}

func (x exchange) insertsNothing() bool {
	return x.finalLabel.Verb() == label.Insert && x.finalLabel.IsIdle()
}

// exchangeList holds exchanges in the order in which they were sent.
type exchangeList []exchange

func (l exchangeList) any(condition func(exchange) bool) bool {
	return slices.ContainsFunc(l, condition)
}

// usesReplication reports whether the target reads its events from a replication slot.
func (l exchangeList) usesReplication() bool {
	return l.any(func(x exchange) bool {
		return x.sentLabel == label.XLogData || x.Answer != nil && x.Answer.Wire.Slot != "" || x.sentLabel.CreatesReplicationSlot()
	})
}

// noReplySince reports whether all requests after the time from got no reply. Only links whose names start with
// linkPrefix count.
func (l exchangeList) noReplySince(linkPrefix string, from time.Duration) bool {
	return !l.any(func(x exchange) bool {
		return strings.HasPrefix(x.Link, linkPrefix) && x.sentAt > from && x.ReplyDelivered()
	})
}
