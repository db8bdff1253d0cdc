package rules

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func positionNeverPassesDelivery() Rule {
	return Rule{
		Name: PositionNeverPassesDelivery,
		Description: "A relay never confirms a position on a replication slot beyond the commit of an event that has not reached the broker. Postgres never " +
			"sends such a transaction again, so the event is lost if the relay dies. An event comes from the newest transaction that the relay had " +
			"received from its slot when it published the event, or from an earlier one. It is a violation if Postgres received a position beyond " +
			"the commit of that newest transaction before the broker had the event. The exception is that the broker already had as many events of " +
			"the order as in the fault-free run. The harness reads positions from streams of the plugin pgoutput. An event that is never published " +
			"belongs to no-lost-event.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeSlotPositions,
	}
}

func judgeSlotPositions(f *facts.Facts) (r Finding) {
	replication, faultFree := f.Traffic.Replication(), !f.Trial.IsDisturbed()
	if replication.StreamCount == 0 && replication.FirstSlotAdvanceBySQL == nil {
		if r.NotApplicable = true; faultFree {
			r.addUnknownReason("no stream of a replication slot was seen: a relay shows no positions if it reads its slot with SQL functions, or uses no slot")
		}
		return r
	}
	if x := replication.FirstSlotAdvanceBySQL; x != nil {
		r.addUnknownReason(x.Name() + " moves a slot's position in a way that the harness cannot read: make the relay stream from its slot")
	}
	for _, instance := range slices.Sorted(maps.Keys(replication.WhyUnreadableByInstance)) {
		r.addUnknownReason(fmt.Sprintf("the positions of %s cannot be read: %s", instance, replication.WhyUnreadableByInstance[instance]))
	}
	// The rule cannot decide if an event may have reached the broker unobserved, or if a slot's position may have
	// moved backwards.
	why := cmp.Or(f.Traffic.WhyUnreadable("", ""), f.Traffic.WhyBypassed())
	if why == "" && (f.Health.HasServerCrash() || len(f.History.Readings(history.LedgerUndone)) > 0) {
		why = "a server crashed or failed over, and may have gone back to an earlier position"
	}
	if why != "" {
		r.addUnknownReason(why)
		return r
	}
	j := newPositionJudge(f, replication)
	isSeen, isReported := map[history.Carried]bool{}, map[string]bool{}
	for _, publish := range f.Traffic.Where((*history.Exchange).IsPublish) {
		for _, event := range publish.CarriedEvents {
			if !isSeen[event] && !isReported[event.Order] && event.Order != "" && f.History.Call(event.Order) != nil && !f.History.Excuses.Cover(event.Order) && !f.IsGivenUp[event.Order] {
				isReported[event.Order] = j.judgeFirstPublish(&r, publish, event)
			}
			isSeen[event] = true
		}
	}
	// A fault-free run passes only if the relay confirmed a WAL position after an event had reached the broker.
	switch {
	case !faultFree || len(r.Violations) > 0:
	case !replication.HasConfirmationSinceFirstStoredEvent(j.storedSeqByEvent):
		r.addUnknownReason(fmt.Sprintf("no position was confirmed within ten times the delivery deadline after an event reached the %s: check that the relay also confirms positions while it is idle", f.Noun))
	case len(replication.Rows) > 0 && !slices.ContainsFunc(replication.Rows, func(row facts.SlotPosition) bool { return len(row.Orders) > 0 }):
		r.addUnknownReason("no row of the stream names an order, so no event can be traced to the stream: add a column with the order's token or its UUID")
	}
	return r
}

// positionJudge compares the times at which the broker had the events with the positions that a relay confirmed.
type positionJudge struct {
	facts             *facts.Facts
	replication       *facts.Replication
	storedSeqByEvent  map[history.Carried]int
	storedSeqsByOrder map[string][]int
	// inputSeqsByInstance says when an instance read rows from a table or received a message. Each list is sorted.
	inputSeqsByInstance map[string][]int
}

func newPositionJudge(f *facts.Facts, replication *facts.Replication) positionJudge {
	j := positionJudge{f, replication, f.Publishes.StoredSeqByEvent(), map[string][]int{}, map[string][]int{}}
	for event, seq := range j.storedSeqByEvent {
		j.storedSeqsByOrder[event.Order] = append(j.storedSeqsByOrder[event.Order], seq)
	}
	for _, x := range f.Traffic.Exchanges {
		input := x.Reply
		if x.Server() == faults.Broker {
			input = x.Push
		}
		if input != nil && (input == x.Push && x.Kind != label.KindBatchAck || input.Wire.Rows > 0) {
			j.inputSeqsByInstance[x.Instance()] = append(j.inputSeqsByInstance[x.Instance()], input.Seq)
		}
	}
	for _, seqs := range j.inputSeqsByInstance {
		slices.Sort(seqs)
	}
	return j
}

// judgeFirstPublish checks that the relay did not confirm the event's transaction before the broker had the event. It
// reports whether it has added a violation to r.
func (j positionJudge) judgeFirstPublish(r *Finding, publish *history.Exchange, event history.Carried) bool {
	f, replication, storedSeqByEvent := j.facts, j.replication, j.storedSeqByEvent
	newestRows, orderRow := replication.ReceivedRows(publish.Instance(), publish.First.Seq, event.Order)
	confirmation, row, confirmed := replication.ConfirmationCoveringRows(newestRows)
	if orderRow == nil || replication.WhyUnreadableByInstance[publish.Instance()] != "" || !confirmed || confirmation.Seq > storedSeqByEvent[event] {
		return false
	}
	stored := 0
	for _, seq := range j.storedSeqsByOrder[event.Order] {
		if seq < confirmation.Seq {
			stored++
		}
	}
	if stored >= j.eventsRequiredBeforeConfirm(publish, event.Order, orderRow.Seq) {
		return false
	}
	outcome := fmt.Sprintf("the event reached the %s only after that confirmation", j.facts.Noun)
	if storedSeqByEvent[event] == math.MaxInt {
		outcome = "nothing shows that the event ever reached " + j.facts.Noun.The()
	}
	notes := []string{
		fmt.Sprintf("when %s was sent, the newest transaction that %s had received from its slot %s was the one that committed at %s; a row of it arrived in %s",
			publish.Name(), publish.Instance(), row.Slot, evidence.FormatLSN(row.Position), row.Exchange.Name()),
		fmt.Sprintf("%s confirms %s: Postgres never again sends a transaction that committed before that position", confirmation.Exchange.Name(), evidence.FormatLSN(confirmation.Position)),
		outcome,
	}
	r.addViolation(Violation{
		Summary: "a slot's confirmed position passed the commit of " + event.Order + " before its event reached " + j.facts.Noun.The(),
		Order:   event.Order, EventID: event.EventID,
	}, func() []string {
		return evidence.Lines(f, event.Order, event.EventID, notes, orderRow.Exchange, row.Exchange, confirmation.Exchange)
	})
	return true
}

// eventsRequiredBeforeConfirm returns how many events of the order the broker must have before the relay may
// confirm the order's transaction. Normally the result is the number of events in the fault-free run, and at least
// one. The argument rowSeq is the sequence number at which the relay received the order's row.
//
// After receiving that row and before publishing, the relay may have read a table or received a message. The event
// may then come from that table or message, and not from the replication slot. In that case the result is 1 if the
// target claims the property, and 0 if it does not.
func (j positionJudge) eventsRequiredBeforeConfirm(publish *history.Exchange, order string, rowSeq int) int {
	f, inputs := j.facts, j.inputSeqsByInstance[publish.Instance()]
	next, _ := slices.BinarySearch(inputs, rowSeq+1)
	hadOtherSource := next < len(inputs) && inputs[next] < publish.First.Seq
	switch {
	case hadOtherSource && !slices.Contains(f.Trial.Claims, PositionNeverPassesDelivery):
		return 0
	case hadOtherSource || f.Trial.Baseline == nil:
		return 1
	}
	return max(1, f.Trial.Baseline.Events[order])
}
