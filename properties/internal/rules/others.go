package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// This file has the two rules on what the outage of one destination does to the others.

func othersNotHeldUp() Rule {
	return Rule{
		Name: OthersNotHeldUp,
		Description: "While one of several destinations is away, the others still get their events. It is a violation if an event goes to a " +
			"healthy destination only after the outage, and has by then waited for five delivery deadlines, and three times as long as any event " +
			"without faults. An event may wait for a destination if, without faults, its outbox row is written only after the publish there. " +
			"The violation is a warning, unless the manifest claims the property.",
		MayNotApply:          true,
		Warns:                true,
		IsForEachDestination: true,
		Judge:                judgeHeldUp,
	}
}

func othersGetNoDuplicates() Rule {
	return Rule{
		Name: OthersGetNoDuplicates,
		Description: "A retry for one of several destinations is not sent to the others. It is a violation if a healthy destination gets the " +
			"same event at least three times after the outage of another has begun, or if one refused mail makes its sender repeat a mail that was " +
			"accepted before. The violation is a warning, unless the manifest claims the property.",
		MayNotApply:          true,
		Warns:                true,
		IsForEachDestination: true,
		Judge:                judgeDuplicatesOfOthers,
	}
}

// outageElsewhere returns the trial's fault, if it has only one, and that has kept a publisher from another destination for a while.
func outageElsewhere(f *facts.Facts) (outage history.FaultRecord, away brokers.Noun, ok bool) {
	if f.Trial.Focus == "" || len(f.History.Faults) != 1 || len(f.Trial.Poison) > 0 {
		return outage, "", false
	}
	outage = f.History.Faults[0]
	planned, err := faults.ParseFault(outage.Text)
	if err != nil || outage.Fired == nil || outage.Healed == nil {
		return outage, "", false
	}
	on := history.ExactServerOf(outage.On)
	return outage, history.NounOf(f.Trial, on), planned.HasDowntime() && on != f.Trial.Focus && history.GuestsOf(f.Trial).IsLinkBetween(outage.On, f.History.Publisher(), faults.Broker)
}

func judgeHeldUp(f *facts.Facts) (r Finding) {
	const deadlines, usualDeliveries = 5, 3
	outage, away, ok := outageElsewhere(f)
	if !ok || f.Trial.Baseline == nil || len(f.History.Stalls) > 0 {
		return Finding{NotApplicable: true}
	}
	if slices.Contains(history.SourceOf(f.Trial, f.Trial.Focus).After, history.ExactServerOf(outage.On)) {
		return Finding{NotApplicable: true}
	}
	limit := max(deadlines*f.Trial.Promise.Time, usualDeliveries*f.Trial.Baseline.Delivery)
	for _, order := range f.Trial.Orders {
		publish := f.FirstPublishOf(order)
		if publish == nil || !f.Orders.AnsweredOK(order) || publish.First.Seq < outage.Healed.Seq {
			continue
		}
		if waited := outage.Healed.At - max(outage.Fired.At, f.History.Answer(order).At); waited >= limit {
			summary := fmt.Sprintf("the event of %s went to %s only when %s was back", order, f.Noun.The(), away.The())
			r.addViolation(Violation{Summary: summary, Order: order}, func() []string {
				return evidence.Lines(f, "", "", []string{fmt.Sprintf("the event waited for %v of the outage", waited.Round(time.Second))}, publish)
			})
		}
	}
	return r
}

func judgeDuplicatesOfOthers(f *facts.Facts) (r Finding) {
	const minCopies = 3 // a lease that ends by chance explains a second copy
	outage, away, ok := outageElsewhere(f)
	if !ok {
		return judgeMailsBeforeRefusal(f)
	}
	for _, event := range f.Log.Events() {
		copiesByRoute := map[string][]*history.Exchange{}
		for _, x := range f.Traffic.PublishesOf(event.OrderToken) {
			isAccepted := x.Succeeded() && !x.IsAborted || x.OneWay != nil
			if !isAccepted || !x.HasEvent(event.EventID) || x.First.Seq < outage.Fired.Seq {
				continue
			}
			route := x.Message().Route
			if copiesByRoute[route] = append(copiesByRoute[route], x); len(copiesByRoute[route]) == minCopies {
				summary := fmt.Sprintf("%s got the event of %s again and again while %s was away", f.Noun.The(), event.OrderToken, away.The())
				r.addViolation(Violation{Summary: summary, Order: event.OrderToken, EventID: event.EventID}, func() []string {
					return evidence.Lines(f, "", "", nil, copiesByRoute[route]...)
				})
				break
			}
		}
	}
	return r
}

// judgeMailsBeforeRefusal is only about mails, because a person reads each copy. The sender has had the acknowledgement of the earlier
// ones, and has lost neither its process nor its database.
func judgeMailsBeforeRefusal(f *facts.Facts) (r Finding) {
	refusal := f.History.RefusalOfMail()
	if refusal == nil || history.ExactServerOf(refusal.Fault.On) != cmp.Or(f.Trial.Focus, faults.Broker) {
		return Finding{NotApplicable: true}
	}
	for _, event := range f.Log.Events() {
		copies := lists.Keep(f.Traffic.PublishesOf(event.OrderToken), func(x *history.Exchange) bool { return x.Succeeded() && x.HasEvent(event.EventID) })
		wasAccepted := len(copies) > 0 && copies[0].ReplyDelivered() && copies[0].Reply.Seq < refusal.Seq
		if wasAccepted && copies[len(copies)-1].First.Seq > refusal.Seq {
			summary := fmt.Sprintf("%s had accepted a mail of %s, and got it again after it had refused another", f.Noun.The(), event.OrderToken)
			r.addViolation(Violation{Summary: summary, Order: event.OrderToken, EventID: event.EventID}, func() []string {
				return evidence.Lines(f, "", "", nil, copies...)
			})
			break
		}
	}
	return r
}
