package story

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// acceptedElsewhere returns the value of that field of [orderTrace].
func acceptedElsewhere(h []history.Event, own faults.Server, order string) (list history.Exchanges) {
	whole := history.NewView(h)
	for _, d := range whole.Trial.Destinations {
		first := whole.ExchangesAsSent().First(func(x *history.Exchange) bool {
			isAccepted := isPublish(x) && (x.Succeeded() || x.OneWay != nil)
			return isAccepted && x.Link.Server == d.Server && x.MentionsOrder(order)
		})
		if first != nil && d.Server != own {
			list = append(list, first)
		}
	}
	return list
}

// elsewhereSentence names the destinations that have an event which another one lacks.
func (t *orderTrace) elsewhereSentence() string {
	if t.property != properties.NoLostEvent || t.cameInTheEnd || len(t.acceptedElsewhere) == 0 {
		return ""
	}
	var names []string
	for _, x := range t.acceptedElsewhere {
		names = append(names, history.NounOf(t.view.Trial, x.Link.Server).The())
	}
	return "It did reach " + strings.Join(names, " and ") + "."
}

func (p publisherChecks) markedForSomeRule() causeRule {
	return causeRule{properties.NoLostEvent, p.markedSentForSomeDestinations, Cause{"one-mark-for-all-destinations",
		"One row stands for several destinations, and is marked as sent when only some of them have the event.",
		"Keep a row or a mark for each destination, and set it only when that destination has acknowledged the event."}}
}

// markedSentForSomeDestinations reports whether the order's only outbox row got one mark, after another destination had accepted the event.
func (p publisherChecks) markedSentForSomeDestinations() bool {
	t := p.trace
	if len(t.acceptedElsewhere) == 0 || !p.markedSentWithoutAck() {
		return false
	}
	marks := slices.DeleteFunc(slices.Clone(p.outboxRowUpdates), func(tx history.Transaction) bool {
		return !t.acceptedElsewhere.Any(func(x *history.Exchange) bool { return x.First.Seq < tx.CommittedBy.First.Seq })
	})
	return len(marks) == 1 && p.countOutboxRows() <= 1
}

// countRowsOfOtherDestinations is 0 unless the outbox has a row for each of several destinations.
func (p publisherChecks) countRowsOfOtherDestinations() int {
	if len(p.trace.view.Trial.Destinations) == 0 {
		return 0
	}
	return max(0, p.countOutboxRows()-1)
}

// countOutboxRows counts the added rows that name the order.
func (p publisherChecks) countOutboxRows() (count int) {
	for _, tx := range p.trace.orderCommits {
		for _, r := range tx.Rows {
			if r.Adds() && slices.Contains(p.outboxTables, r.Table) && slices.Contains(r.Orders, p.trace.order) {
				count++
			}
		}
	}
	return count
}

// rulesForOtherDestinations need hardly a check, because each violation shows its cause.
func rulesForOtherDestinations(t *orderTrace) []causeRule {
	always := func() bool { return true }
	return []causeRule{
		{properties.OthersNotHeldUp, always, Cause{"destinations-wait-in-line", "The publisher does not serve a healthy destination while another one fails.",
			"Give each destination rows or a worker of its own, and go on with the others after a failure."}},
		{properties.OthersGetNoDuplicates, func() bool { return t.whole.RefusalOfMail() != nil }, Cause{"batch-sent-again",
			"One failed mail makes the sender forget that the earlier ones of its batch have gone out.", "Commit the mark of each mail before you send the next one."}},
		{properties.OthersGetNoDuplicates, always, Cause{"retry-to-all-destinations", "After a failure at one destination, the publisher sends the event to the others again.",
			"Record each destination's acknowledgement, and retry only where it is missing."}},
		{properties.ReachesAQueue, always, Cause{"no-queue-for-event", "No queue of the service or the manifest gets the event.",
			"Correct the queue's name or binding, and publish with mandatory. List another team's queue under broker.queues, and its exchange under broker.topics."}},
	}
}
