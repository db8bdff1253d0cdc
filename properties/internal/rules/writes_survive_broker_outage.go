package rules

import (
	"fmt"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func writesSurviveBrokerOutage() Rule {
	return Rule{
		Name: WritesSurviveBrokerOutages,
		Description: "The app refuses no order because the broker is unreachable: that is the purpose of an outbox. The rule looks at orders that never " +
			"committed, and whose call failed or has an unknown outcome. Such an order is a violation if the app's own link to the broker was cut, hung " +
			"or silent, or the broker was down, while the order was placed, and no fault touched the app's process or its link to the database. On a silent link only a failed " +
			"call counts, because an app that still waits may commit the order when its own timeout ends. An order that has no event without faults " +
			"either does not count, because the business logic refuses it.",
		NeedsBroker: true,
		Judge:       judgeWritesDuringOutage,
	}
}

func judgeWritesDuringOutage(f *facts.Facts) (r Finding) {
	outages := findBrokerOutages(f)
	for _, order := range f.Trial.Orders {
		call, answer := f.History.Call(order), f.History.Answer(order)
		if f.Orders.IsCommitted(order) || answer == nil || answer.Answer.Outcome == history.OK || f.Operations.MayChangeNothing(order) {
			continue
		}
		i := slices.IndexFunc(outages, func(o brokerOutage) bool { return o.explains(call, answer) })
		if i < 0 || appHadOtherReasonToRefuseOrder(f, call, answer) {
			continue
		}
		if why := whyMayHaveCommitted(f, order); why != "" {
			r.addUnknownReason(fmt.Sprintf("%s was not written while the %s was unreachable, but %s", order, f.Noun, why))
			continue
		}
		outage := outages[i]
		notes := []string{
			fmt.Sprintf("%s was in force from %s; the app was asked for %s at %s, and answered %s at %s",
				outage.Text, evidence.FormatTime(outage.Fired.At), order, evidence.FormatTime(call.At), answer.Answer.Outcome, evidence.FormatTime(answer.At)),
			"the committed query never found " + order,
			"no fault touched the app's process or its link to " + f.Database.Noun,
		}
		r.addViolation(Violation{Summary: order + " was refused while " + f.Noun.The() + " was unreachable", Order: order}, func() []string {
			return evidence.Lines(f, order, "", notes)
		})
	}
	return r
}

// brokerOutage is a fault that made the broker unreachable for the app, until the sequence number endSeq.
type brokerOutage struct {
	history.FaultRecord
	endSeq int
}

// explains reports whether the outage can be the reason why an order was not written.
func (o brokerOutage) explains(call, answer *history.Event) bool {
	// The harness ends a hang and sees what the app then does. It cannot end the wait on a silent connection.
	isOutcomeFinal := o.Kind != faults.Silence || answer.Answer.Outcome == history.Failed
	return isOutcomeFinal && o.Fired.Seq <= answer.Seq && o.endSeq > call.Seq
}

// findBrokerOutages returns the faults that stopped the traffic on the app's link to the broker. A hang lasts until it
// is healed. A cut ends earlier if a new connection carries a message. A silence ends only then, because healing does
// not revive the silent connections.
func findBrokerOutages(f *facts.Facts) (list []brokerOutage) {
	for _, fault := range f.History.Faults {
		traits, isSilence := fault.Kind.Traits(), fault.Kind == faults.Silence
		isOnAppLink := traits.ActsOn == faults.ALink && !traits.OnlyReorders && history.GuestsOf(f.Trial).IsLinkBetween(fault.On, faults.App, faults.Broker)
		if !isOnAppLink && (fault.Server() != faults.Broker || !f.Traffic.HasMessageBetween(faults.App, faults.Broker)) {
			continue
		}
		if isSilence && !f.Delays.AreProbed() { // earlier releases did not count a silence, and their histories keep their verdicts
			continue
		}
		outage := brokerOutage{fault, math.MaxInt}
		if facts.HappenedAfter(fault.Healed, fault.Fired) && !isSilence {
			outage.endSeq = fault.Healed.Seq
		}
		i := slices.IndexFunc(f.Traffic.Exchanges, func(x *history.Exchange) bool { return x.LinkName == fault.On && x.ConnectedSeq() > fault.Fired.Seq })
		if i >= 0 && (traits.Ends == faults.AtReconnect || isSilence) {
			outage.endSeq = min(outage.endSeq, f.Traffic.Exchanges[i].First.Seq)
		}
		list = append(list, outage)
	}
	return list
}

// appHadOtherReasonToRefuseOrder reports whether something besides the broker explains a refused order:
// the business logic refuses it anyway, the app's process died, or its database was cut off.
func appHadOtherReasonToRefuseOrder(f *facts.Facts, call, answer *history.Event) bool {
	if baseline := f.Trial.Baseline; baseline != nil && baseline.Events[call.Call.Order] == 0 {
		return true
	}
	return f.Health.ProcessEndSeqAfter(call.Call.Instance, 0) < answer.Seq || slices.ContainsFunc(f.History.Faults, func(fault history.FaultRecord) bool {
		if fault.Server() == faults.Postgres {
			return facts.HappenedAfter(answer, fault.Fired)
		}
		firedOnApp := facts.HappenedAfter(answer, fault.Fired) && history.RoleOf(fault.On) == faults.App
		return firedOnApp && (fault.Kind == faults.Kill || history.ServerOf(fault.On) != faults.Broker)
	})
}

// whyMayHaveCommitted returns a reason why an order may have committed although it has no row.
func whyMayHaveCommitted(f *facts.Facts, order string) string {
	if f.Traffic.WhyUnreadable(faults.App, faults.Postgres) != "" || len(f.Traffic.BypassingConnections) > 0 {
		return "the harness may have missed its commit"
	}
	if commits := f.Orders.WireCommits(order); len(commits.Confirmed) > 0 || len(commits.Unanswered) > 0 {
		return "a transaction may have committed it, and its row may have been removed later"
	}
	return ""
}
