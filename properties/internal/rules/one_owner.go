package rules

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// shortestLease is less than any lease or timeout after which one relay may take a row over from another.
const shortestLease = 200 * time.Millisecond

func oneOwner() Rule {
	return Rule{
		Name: OneOwner,
		Description: "Without faults, three relays never publish the same row. It is a violation if the broker accepts one event on one topic from two " +
			"relays that read their rows at nearly the same time: within 200 milliseconds, and within half the delivery deadline. A relay that reads " +
			"the row later may have taken it over, because a slow machine can end a lease or a timeout. A relay's own retry does not count. The " +
			"violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeOwners,
	}
}

func judgeOwners(f *facts.Facts) (r Finding) {
	if !f.Trial.Contest {
		return Finding{NotApplicable: true}
	}
	r.addUnknownReason(cmp.Or(f.Traffic.WhyUnreadable(faults.Relay, ""), f.Traffic.WhyBypassed()))
	j := newOwnerJudge(f)
	for _, order := range f.Trial.Orders {
		first, second, eventID := j.findRivalPublishes(order)
		if first == nil {
			continue
		}
		r.addViolation(Violation{Summary: "two relays published the event of " + order + ", although nothing had failed", Order: order, EventID: eventID}, func() []string {
			a, b := j.readsOf(first, order), j.readsOf(second, order)
			return evidence.Lines(f, order, eventID, []string{
				fmt.Sprintf("%s read rows at %s, and sent the event in %s", first.Instance(), evidence.FormatTime(a.latest), first.Name()),
				fmt.Sprintf("%s read rows at %s, and sent the same event in %s", second.Instance(), evidence.FormatTime(b.latest), second.Name()),
			})
		})
	}
	r.NotApplicable = len(r.Violations) == 0
	return r
}

// ownerJudge compares the times at which the relays took a row.
type ownerJudge struct {
	facts *facts.Facts
	// readsByRelay holds the exchanges in which Postgres gave a relay rows or told it of rows, sorted by their end.
	readsByRelay map[string][]*history.Exchange
	lease        time.Duration
}

func newOwnerJudge(f *facts.Facts) ownerJudge {
	deadline := f.Trial.Promise.Time
	if f.Trial.Waits != nil {
		deadline = f.Trial.Waits.Deadline.Time // a recheck shortens the other one
	}
	j := ownerJudge{f, map[string][]*history.Exchange{}, min(shortestLease, deadline/2)}
	for _, x := range f.Traffic.Exchanges {
		// A pool's ping returns a row too, but it names no table.
		hasRows := x.Reply != nil && x.Reply.Wire.Rows > 0 && x.Label.HasObject()
		if x.IsBetween(faults.Relay, faults.Postgres) && (hasRows || x.Push != nil) {
			j.readsByRelay[x.Instance()] = append(j.readsByRelay[x.Instance()], x)
		}
	}
	for _, reads := range j.readsByRelay {
		slices.SortFunc(reads, func(a, b *history.Exchange) int { return endOfRead(a).Seq - endOfRead(b).Seq })
	}
	return j
}

func endOfRead(x *history.Exchange) *history.Event { return cmp.Or(x.Reply, x.Push) }

// findRivalPublishes returns two publishes of one event of the order whose relays held the row at once, or nil.
func (j ownerJudge) findRivalPublishes(order string) (first, second *history.Exchange, eventID string) {
	type copyOfEvent struct{ eventID, route string }
	firstByRelay := map[copyOfEvent][]*history.Exchange{}
	for _, x := range j.facts.Traffic.PublishesOf(order) {
		if x.Role() != faults.Relay || !x.Acknowledged() && x.OneWay == nil {
			continue
		}
		for _, event := range x.CarriedEvents {
			key := copyOfEvent{event.EventID, x.Sent().Wire.Route}
			if event.Order != order || slices.ContainsFunc(firstByRelay[key], func(earlier *history.Exchange) bool { return earlier.Instance() == x.Instance() }) {
				continue
			}
			for _, earlier := range firstByRelay[key] {
				if !j.mayBeTakeover(earlier, x, order) {
					return earlier, x, event.EventID
				}
			}
			firstByRelay[key] = append(firstByRelay[key], x)
		}
	}
	return nil, nil, ""
}

// mayBeTakeover reports whether one of the two relays may have taken the row after the other had lost it. Either of them
// may be the one that lost it, because a relay that was slow publishes late.
func (j ownerJudge) mayBeTakeover(first, second *history.Exchange, order string) bool {
	a, b := j.readsOf(first, order), j.readsOf(second, order)
	hasFirstEnded := j.facts.Health.ProcessEndSeqAfter(first.Instance(), first.First.Seq) < second.First.Seq
	return hasFirstEnded || b.latest-a.earliest >= j.lease || a.latest-b.earliest >= j.lease
}

// readSpan is the time within which a relay must have taken a row. The wire does not show which rows a read returned.
type readSpan struct{ earliest, latest time.Duration }

// readsOf returns the span of the relay's reads between the call for the order and the publish.
func (j ownerJudge) readsOf(publish *history.Exchange, order string) readSpan {
	reads, call := j.readsByRelay[publish.Instance()], cmp.Or(j.facts.History.Call(order), &history.Event{})
	indexAfter := func(e *history.Event) int {
		return sort.Search(len(reads), func(i int) bool { return endOfRead(reads[i]).Seq > e.Seq })
	}
	from, to := indexAfter(call), indexAfter(publish.First)
	if from >= to {
		return readSpan{call.At, publish.First.At}
	}
	return readSpan{reads[from].Sent().At, endOfRead(reads[to-1]).At}
}
