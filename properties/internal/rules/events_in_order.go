package rules

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func eventsInOrder() Rule {
	return Rule{
		Name: EventsInOrder,
		Description: "The events of one order first reach the broker in the order in which its operations committed. Duplicates may come later. " +
			"Events in different Kafka partitions have no order at all, so that is a violation too. If the manifest has event.sequence, " +
			"the numbers of an order's events must not fall in the order of their first arrival, and each operation needs a higher number than the one before. " +
			"Without the claim, it is a warning if one publisher sends a later operation's event first although nothing has failed, " +
			"or after a failed publish if the events are numbered, unless limits.ordering is none.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeEventOrder,
	}
}

func judgeEventOrder(f *facts.Facts) (r Finding) {
	if !slices.Contains(f.Trial.Claims, EventsInOrder) {
		return judgeUnclaimedOrder(f)
	}
	if f.Log.HasLostMessages {
		return unknownFinding(fmt.Sprintf("messages have disappeared from the %s's log, so the first arrival of each event is not known", f.Noun))
	}
	for _, call := range f.History.CreatingCalls() {
		if arrivals := dueArrivalsOf(f, call.Call.Order); !r.judgeArrivalOrder(f, arrivals, func(_, _ facts.LogEntry) bool { return true }) {
			r.judgeSequenceNumbers(f, arrivals)
		}
	}
	return r
}

// judgeUnclaimedOrder leaves out what most outboxes accept: an event that is overtaken after a crash, by another relay or in a race.
// A failed publish is no excuse if the events are numbered, because that shows that their order matters.
func judgeUnclaimedOrder(f *facts.Facts) (r Finding) {
	hasOnlyPublishFailed := !slices.ContainsFunc(f.History.Faults, func(fault history.FaultRecord) bool {
		isOnPublish := history.ServerOf(fault.On) == faults.Broker && history.RoleOf(fault.On) != faults.Consumer
		return fault.Kind != faults.Cut && fault.Kind != faults.Refuse || !isOnPublish
	})
	if hasOnlyPublishFailed && len(f.Trial.Poison) == 0 && !f.Trial.Unordered {
		for _, call := range f.History.CreatingCalls() {
			arrivals := dueArrivalsOf(f, call.Call.Order)
			if !r.judgeArrivalOrder(f, arrivals, func(early, late facts.LogEntry) bool { return wasSentTooEarly(f, early, late) }) {
				r.judgeRefusedOvertaker(f, arrivals)
			}
		}
	}
	r.NotApplicable = len(r.Violations) == 0
	return r
}

// judgeRefusedOvertaker finds an event that was sent out of turn, and that only the trial's fault has kept from arriving first. If two
// events race, a refusal of the first publish then shows it whichever of them wins.
func (r *Finding) judgeRefusedOvertaker(f *facts.Facts, arrivals []facts.LogEntry) {
	for i, newer := range arrivals {
		publishes := publishesOf(f, newer)
		if len(publishes) == 0 || !publishes[0].Refused() {
			continue
		}
		for _, older := range arrivals[:i] {
			if wasSentTooEarly(f, newer, older) && publishes[0].First.Seq < publishesOf(f, older)[0].First.Seq {
				r.addOrderViolation(f, describeOvertaking(newer, older), newer, older)
				return
			}
		}
	}
}

func describeOvertaking(early, late facts.LogEntry) string {
	if early.OrderToken == late.OrderToken {
		return fmt.Sprintf("the event %s came before %s, which is about the same row and had committed earlier", early.Type, late.Type)
	}
	return fmt.Sprintf("the event of %s%s came before that of %s%s, which had committed earlier",
		early.OrderToken, inBrackets([]string{early.Type}), late.OrderToken, inBrackets([]string{late.Type}))
}

// wasSentTooEarly reports whether one publisher has let the first event overtake the second, which had committed earlier.
func wasSentTooEarly(f *facts.Facts, early, late facts.LogEntry) bool {
	if cmp.Or(f.History.OperationOf(early.OrderToken), &history.Operation{}).Rival != "" || !committedBefore(f, late, early) {
		return false
	}
	a, b := publishesOf(f, early), publishesOf(f, late)
	if len(a) == 0 || len(b) == 0 || early.Partition != late.Partition {
		return false
	}
	// A probe excuses only what follows it. The overtaken event's retry often takes long enough to get one.
	if probes := f.History.Probes; len(probes) > 0 && !wasAheadBefore(probes[0], a, b) {
		return false
	}
	isOvertaken := a[0].First.Seq <= b[0].First.Seq
	if !isUndisturbed(f) {
		isOvertaken = early.Sequence != "" || orderingOf(f, early).IsNumbered
	}
	return a[0].Instance() == b[0].Instance() && isOvertaken
}

// wasAheadBefore reports whether, before the probe, one event was sent first or was accepted.
func wasAheadBefore(probe *history.Event, own, other history.Exchanges) bool {
	return own.Any(func(x *history.Exchange) bool {
		isAhead := x.First.Seq < other[0].First.Seq || x.Acknowledged()
		return isAhead && x.First.Seq < probe.Seq
	})
}

// dueArrivalsOf returns the first arrivals of the events of an order's committed calls, in the order of the log. It leaves
// out what a call does not owe, because a background task may have made that event at any time.
func dueArrivalsOf(f *facts.Facts, order string) (arrivals []facts.LogEntry) {
	if len(f.History.CallsOn(order)) == 0 {
		return f.Operations.FirstArrivals(order)
	}
	for _, call := range f.History.CallsOn(order) {
		due := slices.Clone(call.Call.Operation.Events)
		for _, e := range f.Operations.FirstArrivals(call.Call.Order) {
			if i := max(slices.Index(due, e.Type), slices.Index(due, history.AnyType)); i >= 0 && f.Orders.IsCommitted(call.Call.Order) {
				arrivals, due = append(arrivals, e), slices.Delete(due, i, i+1)
			}
		}
	}
	slices.SortStableFunc(arrivals, facts.CompareByPosition)
	return arrivals
}

// judgeArrivalOrder reports whether it has found a violation among the pairs that count.
func (r *Finding) judgeArrivalOrder(f *facts.Facts, arrivals []facts.LogEntry, counts func(early, late facts.LogEntry) bool) bool {
	for i, early := range arrivals {
		for _, late := range arrivals[i+1:] {
			var summary string
			switch {
			case !committedBefore(f, early, late) && !committedBefore(f, late, early) && early.OrderToken == late.OrderToken, !counts(early, late):
				continue
			case early.Partition != late.Partition:
				summary = fmt.Sprintf("the events of %s and %s are in different partitions: nothing keeps them in order", early.OrderToken, late.OrderToken)
			case committedBefore(f, late, early):
				summary = describeOvertaking(early, late)
			default:
				continue
			}
			r.addOrderViolation(f, summary, early, late)
			return true
		}
	}
	return false
}

// orderingOf is zero unless the event's call has two requests about one subject.
func orderingOf(f *facts.Facts, e facts.LogEntry) history.Ordering {
	return cmp.Or(f.History.OperationOf(e.OrderToken), &history.Operation{}).Ordering
}

// publishesOf returns those of the event's call. If that has two requests, it returns only those of the event itself.
func publishesOf(f *facts.Facts, e facts.LogEntry) history.Exchanges {
	all := f.Traffic.PublishesOf(e.OrderToken)
	if orderingOf(f, e) == (history.Ordering{}) {
		return all
	}
	return slices.DeleteFunc(all, func(x *history.Exchange) bool { return !slices.Contains(x.CarriedEvents, e.Event()) })
}

// committedBefore reports whether one event is known to have committed before another of the same order.
func committedBefore(f *facts.Facts, earlier, later facts.LogEntry) bool {
	first, second := earlier.OrderToken, later.OrderToken
	if first == second {
		ordering := orderingOf(f, earlier)
		return earlier.Type != later.Type && ordering.Earlier == earlier.Type && ordering.Later == later.Type
	}
	if f.History.OperationOf(first).Rival != second { // the harness begins a call only when the earlier ones have ended
		return f.History.Call(first).Seq < f.History.Call(second).Seq
	}
	a, b := f.History.TransactionsOf(first), f.History.TransactionsOf(second)
	return len(a) > 0 && len(b) > 0 && a[len(a)-1].Position < b[0].Position
}

func (r *Finding) judgeSequenceNumbers(f *facts.Facts, arrivals []facts.LogEntry) {
	var previous *big.Rat
	for i, e := range arrivals {
		number, isNumber := new(big.Rat).SetString(e.Sequence)
		switch {
		case e.Sequence == "":
			return
		case !isNumber:
			r.addUnknownReason(fmt.Sprintf("event.sequence in the manifest selects %q, which is not a number", e.Sequence))
			return
		case i > 0 && (number.Cmp(previous) < 0 || number.Cmp(previous) == 0 && e.OrderToken != arrivals[i-1].OrderToken):
			r.addOrderViolation(f, fmt.Sprintf("an event of %s came after one of %s, and its sequence number is not higher", e.OrderToken, arrivals[i-1].OrderToken), e, arrivals[i-1])
			return
		}
		previous = number
	}
}

// addOrderViolation adds a violation about the first of two events.
func (r *Finding) addOrderViolation(f *facts.Facts, summary string, wrong, other facts.LogEntry) {
	r.addViolation(Violation{Summary: summary, Order: wrong.OrderToken, EventID: wrong.EventID}, func() []string {
		var notes []string
		for _, e := range []facts.LogEntry{wrong, other} {
			note := fmt.Sprintf("the event %s of %s first arrived at position %d", e.EventID, e.OrderToken, e.Position)
			if e.Partition != "" {
				note += fmt.Sprintf(", in partition %s with the key %q", e.Partition, e.Key)
			}
			if e.Sequence != "" {
				note += ", with the sequence number " + e.Sequence
			}
			if sent := publishesOf(f, e); len(sent) > 0 && sent[0].Refused() {
				note += ", after " + sent[0].Name() + " was refused"
			}
			notes = append(notes, note)
		}
		return evidence.Lines(f, wrong.OrderToken, wrong.EventID, notes, f.Traffic.PublishesOf(other.OrderToken)...)
	})
}
