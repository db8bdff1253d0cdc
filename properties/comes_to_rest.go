package properties

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

func comesToRest() Rule {
	return Rule{
		Name:   ComesToRest,
		Always: true,
		About: "With everything healthy a relay stops publishing what is out already. It is a violation when an event that is in " +
			"the broker's log is still published again and again after ten times the promised drain, as when its row cannot be " +
			"marked. Heartbeats, new events, and one event that goes to several topics are no repeats.",
		judge: judgeRest,
	}
}

func judgeRest(ix *index) (f finding) {
	if ix.drain == nil || ix.drain.Drain.Restless == "" {
		return f
	}
	id, whole := ix.drain.Drain.Restless, ix.disturbed()
	first := slices.IndexFunc(ix.log, func(l logged) bool { return l.EventID == id })
	repeats := ix.where(func(x *exchange) bool {
		return first >= 0 && x.publishes() && x.has(id) && x.First.Seq > max(whole, ix.log[first].event.Seq)
	})
	why := ix.settled(ix.publisher())
	if why == "" && len(repeats) < history.VainLeast {
		why = "the links show few repeats of it since it was in the log and everything was healthy"
	}
	if why != "" {
		f.unknown("an event was still published again when the wait for the outbox ended, but " + why)
		return f
	}
	event, last := ix.log[first], repeats[len(repeats)-1]
	facts := []string{
		fmt.Sprintf("the log holds the event of %s at position %d, first read at %s", event.order, event.Position, at(event.event)),
		fmt.Sprintf("it was published %d more times in good health, last at %s", len(repeats), at(last.First)),
	}
	if p := ix.final[LedgerPending]; p != nil {
		facts = append(facts, fmt.Sprintf("pending is %d at the end", *p.Ledger.Pending))
	}
	f.violations = append(f.violations, Violation{
		Summary: "the event of " + event.order + " is with the broker, and is published again and again",
		Order:   event.order, EventID: id,
		Evidence: ix.evidence("", "", facts, append(ix.following(repeats[0]), last)...),
	})
	return f
}

// following is an exchange and the next few of its instance, which show what keeps it from getting on.
func (ix *index) following(from *exchange) []*exchange {
	list := ix.where(func(x *exchange) bool { return x.Instance() == from.Instance() && x.First.Seq >= from.First.Seq })
	return list[:min(1+around, len(list))]
}
