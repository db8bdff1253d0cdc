package rules

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func positionNeverPassesDelivery() Rule {
	return Rule{
		Name: PositionNeverPassesDelivery,
		About: "The position that a relay confirms on a replication slot never passes the commit of an event that is not yet with the " +
			"broker: the server then never sends it again, and a relay that dies has lost it. An event that a relay publishes is of " +
			"the last transaction that it had from its slot by then, or of an earlier one. It is a violation when the server had a " +
			"position beyond the commit of that last one while the broker did not have the event yet, unless it had as many events " +
			"of the order as a run of the same workload without faults shows. Positions are read from streams of the plugin pgoutput. " +
			"An event that is never published belongs to no-lost-event.",
		Optional: true,
		Judge:    judgeSlotPositions,
	}
}

func judgeSlotPositions(f *facts.Facts) (r Finding) {
	replication, faultFree := f.Traffic.Replication(), len(f.Trial.Faults) == 0
	if replication.Streams == 0 && replication.HiddenAdvance == nil {
		if r.NotApplicable = true; faultFree {
			r.unknown("no stream of a replication slot was seen: what reads a slot by the functions of SQL, or reads none, shows no positions")
		}
		return r
	}
	if x := replication.HiddenAdvance; x != nil {
		r.unknown(x.Name() + " moves a slot's position where it cannot be read: have the relay stream from its slot")
	}
	for _, instance := range slices.Sorted(maps.Keys(replication.Unreadable)) {
		r.unknown(fmt.Sprintf("the positions of %s cannot be read: %s", instance, replication.Unreadable[instance]))
	}
	// An event may have reached the broker unseen, or a position may have moved backwards.
	why := cmp.Or(f.Traffic.WhyUnreadable("", ""), f.Traffic.WhyBypassed())
	if why == "" && f.Health.ServerFailed() {
		why = "a server was struck, and may have gone back to an earlier position"
	}
	if why != "" {
		r.unknown(why)
		return r
	}
	storedSince, seen := f.Publishes.StoredSince(), map[history.Carried]bool{}
	for _, publish := range f.Traffic.Where((*facts.Exchange).IsPublish) {
		for _, event := range publish.Carries {
			reported := slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Order == event.Order })
			if !seen[event] && !reported && event.Order != "" && f.History.Call(event.Order) != nil {
				r.judgeFirstPublish(f, replication, storedSince, publish, event)
			}
			seen[event] = true
		}
	}
	// A fault-free run passes only if it shows that a position waited for a delivery.
	switch {
	case !faultFree || len(r.Violations) > 0:
	case !replication.ConfirmedAfterAny(storedSince):
		r.unknown("no position was confirmed after an event was with the broker, within ten times the promised drain: does the relay confirm any while nothing is published?")
	case len(replication.Rows) > 0 && !slices.ContainsFunc(replication.Rows, func(row facts.SlotPosition) bool { return len(row.Orders) > 0 }):
		r.unknown("no row of the stream names an order, so that no event is known to be from it: have a column with the order's token or its UUID")
	}
	return r
}

// judgeFirstPublish checks that the relay did not confirm the event's transaction before the broker had the event.
func (r *Finding) judgeFirstPublish(f *facts.Facts, replication *facts.Replication, storedSince map[history.Carried]int, publish *facts.Exchange, event history.Carried) {
	newestRows, orderRow := replication.ReceivedRows(publish.Instance(), publish.First.Seq, event.Order)
	confirmation, row, confirmed := replication.ConfirmationOfAll(newestRows)
	if orderRow == nil || replication.Unreadable[publish.Instance()] != "" || !confirmed || confirmation.Seq > storedSince[event] {
		return
	}
	stored := 0
	for other, seq := range storedSince {
		if other.Order == event.Order && seq < confirmation.Seq {
			stored++
		}
	}
	if stored >= eventsDueFromSlot(f, publish, event.Order, orderRow.Seq) {
		return
	}
	outcome := "the broker had the event only after that"
	if storedSince[event] == math.MaxInt {
		outcome = "nothing shows that the broker ever had the event"
	}
	notes := []string{
		fmt.Sprintf("when %s was sent, %s had no later transaction from its slot %s than the one that committed at %s, of which it had a row with %s",
			publish.Name(), publish.Instance(), row.Slot, evidence.LSN(row.Position), row.Exchange.Name()),
		fmt.Sprintf("%s confirms %s: a transaction below that is never sent again", confirmation.Exchange.Name(), evidence.LSN(confirmation.Position)),
		outcome,
	}
	r.fail(Violation{
		Summary: "a slot's confirmed position passed the commit of " + event.Order + " before its event was with the broker",
		Order:   event.Order, EventID: event.EventID,
		Evidence: evidence.Lines(f, event.Order, event.EventID, notes, orderRow.Exchange, row.Exchange, confirmation.Exchange),
	})
}

// eventsDueFromSlot returns how many events of the order the broker must have before the relay may
// confirm the order's transaction. That is as many as in the fault-free run, and at least one.
// RowSeq is when the relay received the order's row.
//
// The relay may have read a table or received a message between that row and the publish, and the
// event may come from there. One event is then enough. None is due in that case if the target does
// not claim the property.
func eventsDueFromSlot(f *facts.Facts, publish *facts.Exchange, order string, rowSeq int) int {
	hadOtherSource := slices.ContainsFunc(f.Traffic.Exchanges, func(x *facts.Exchange) bool {
		input := x.Reply
		if x.TypedServer() == faults.Broker {
			input = x.Push
		}
		return input != nil && input.Seq > rowSeq && input.Seq < publish.First.Seq && x.Instance() == publish.Instance() &&
			(input == x.Push && x.Label != label.BatchAck || input.Wire.Rows > 0)
	})
	switch {
	case hadOtherSource && !slices.Contains(f.Trial.Claims, PositionNeverPassesDelivery):
		return 0
	case hadOtherSource || f.Trial.Baseline == nil:
		return 1
	}
	return max(1, f.Trial.Baseline.Events[order])
}
