package rules

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// shortestLease is less than any lease or timeout after which one relay may take a row over from another.
const shortestLease = 200 * time.Millisecond

// shortestTimeout is less than the time after which a usual client retries a publish, or a usual sweep takes over a direct send.
const shortestTimeout = 900 * time.Millisecond

func oneOwner() Rule {
	return Rule{
		Name:                 OneOwner,
		IsForEachDestination: true,
		Description: "Without faults, each row is published once. It is a violation if the broker accepts one event on one topic from two " +
			"publishers that read their rows within 200 milliseconds, or that never claim a row. It is one too if a publisher sends the event " +
			"twice within 900 milliseconds, for two readings of the outbox, or for one and the request. A second reading does not count if the first sender had let go of the row. " +
			"Neither time is more than half the delivery deadline. The violation is a warning, unless the manifest claims the property. " +
			"Without the claim, any other copy in a fault-free trial is a warning too, if it follows the service's own database error, or if the harness " +
			"has delayed nothing and the publishers have no leases. Such a copy never fails the claim, because a slow machine can end a timeout.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeOwners,
	}
}

// isUndisturbed reports whether the harness has done nothing that excuses a duplicate or a late event.
func isUndisturbed(f *facts.Facts) bool {
	return len(f.Trial.Faults)+len(f.Trial.Poison)+len(f.History.Probes) == 0
}

func judgeOwners(f *facts.Facts) (r Finding) {
	if hasSecondCopy := f.Whole.Resent() != nil; hasSecondCopy || !f.Trial.Contest && !isUndisturbed(f) { // each copy may send its own
		return Finding{NotApplicable: true}
	}
	if isRestless(f) {
		return Finding{NotApplicable: true}
	}
	if f.Trial.Contest || f.Trial.Slow {
		r.addUnknownReason(cmp.Or(f.Traffic.WhyUnreadable(f.Trial.Publisher(), ""), f.Traffic.WhyBypassed()))
	}
	j := newOwnerJudge(f)
	for _, order := range f.Trial.Orders {
		first, second, eventID := j.findCopies(order, j.areRivals)
		circumstance := "although nothing had failed"
		if first != nil && first.Role() == faults.App { // what looks like its prompt mark may record a failure of its own
			circumstance = "in a trial without faults"
		}
		if first == nil && f.Log.CountEventIDs(order) < len(f.Log.EntriesByOrder[order]) {
			first, second, eventID = j.findCopies(order, j.isUnprovokedCopy)
			circumstance = "although no fault was injected"
		}
		if first == nil {
			continue
		}
		r.addViolation(Violation{Summary: describeDuplicate(f, first, second, order, circumstance), Order: order, EventID: eventID}, func() []string {
			a, b := j.readsOf(first, order), j.readsOf(second, order)
			return evidence.Lines(f, order, eventID, []string{
				fmt.Sprintf("%s %s sent the event in %s", first.Instance(), a, first.Name()),
				fmt.Sprintf("%s %s sent the same event in %s", second.Instance(), b, second.Name()),
			})
		})
	}
	r.NotApplicable = len(r.Violations) == 0
	return r
}

// isRestless reports whether the copies never ended, which is for comes-to-rest to report.
func isRestless(f *facts.Facts) bool {
	return f.History.Drain != nil && f.History.Drain.Drain.Restless != ""
}

func describeDuplicate(f *facts.Facts, first, second *history.Exchange, order, circumstance string) string {
	text := "two relays published the event of " + order
	switch {
	case first.Instance() == second.Instance():
		text = fmt.Sprintf("the %s published the event of %s twice", first.Role(), order)
	case first.Role() != second.Role():
		text = "both the app and a relay published the event of " + order
	case first.Role() == faults.App:
		text = "two instances of the app published the event of " + order
	}
	if text += ", " + circumstance; brokers.Of(f.Trial.Destination).TakesMail {
		text += ", so a person gets the mail twice"
	}
	return text
}

// ownerJudge compares the times at which the publishers took a row.
type ownerJudge struct {
	facts *facts.Facts
	// readsByInstance holds the exchanges in which the database gave a publisher rows or told it of rows, sorted by their end.
	readsByInstance map[string][]*history.Exchange
	lease, timeout  time.Duration
	// claimsRows means that a publisher has written before the trial's first publish, so that it may hold a lease.
	claimsRows bool
}

func newOwnerJudge(f *facts.Facts) ownerJudge {
	deadline := f.Trial.Promise.Time
	if f.Trial.Waits != nil {
		deadline = f.Trial.Waits.Deadline.Time // a recheck shortens the other one
	}
	j := ownerJudge{facts: f, readsByInstance: map[string][]*history.Exchange{}, lease: min(shortestLease, deadline/2), timeout: min(shortestTimeout, deadline/2)}
	hasPublished := false
	for _, x := range f.Traffic.Exchanges {
		if hasPublished = hasPublished || x.IsPublish(); takesRows(f, x) {
			j.readsByInstance[x.Instance()] = append(j.readsByInstance[x.Instance()], x)
			j.claimsRows = j.claimsRows || x.Writes() && !hasPublished
		}
	}
	for _, reads := range j.readsByInstance {
		slices.SortFunc(reads, func(a, b *history.Exchange) int { return endOfRead(a).Seq - endOfRead(b).Seq })
	}
	return j
}

// takesRows reports whether a publisher may have got outbox rows in the exchange.
func takesRows(f *facts.Facts, x *history.Exchange) bool {
	// A pool's ping returns a row too, but it names no table.
	hasRows := x.Reply != nil && x.Reply.Wire.Rows > 0 && x.Label.HasObject()
	if x.IsBetween(faults.App, faults.Postgres) {
		return hasRows && x.Kind != label.KindInsert && slices.ContainsFunc(x.Label.WithoutIdle().Words()[1:], f.Outbox.HoldsEvents)
	}
	return x.IsBetween(faults.Relay, faults.Postgres) && (hasRows || x.Push != nil)
}

func endOfRead(x *history.Exchange) *history.Event { return cmp.Or(x.Reply, x.Push) }

// findCopies returns two accepted publishes of one event of the order that count, or nil.
func (j ownerJudge) findCopies(order string, counts func(first, second *history.Exchange, event history.Carried) bool) (first, second *history.Exchange, eventID string) {
	type copyOfEvent struct{ eventID, route string }
	const maxCopies = 8 // a relay that never comes to rest makes thousands
	earlierByCopy := map[copyOfEvent]history.Exchanges{}
	for _, x := range j.facts.Traffic.PublishesOf(order) {
		if x.Role() == faults.Consumer || !x.Acknowledged() && x.OneWay == nil {
			continue
		}
		for _, event := range x.CarriedEvents {
			key := copyOfEvent{event.EventID, x.Sent().Wire.Route}
			if event.Order != order || len(earlierByCopy[key]) == maxCopies {
				continue
			}
			if rival := earlierByCopy[key].First(func(earlier *history.Exchange) bool { return counts(earlier, x, event) }); rival != nil {
				return rival, x, event.EventID
			}
			earlierByCopy[key] = append(earlierByCopy[key], x)
		}
	}
	return nil, nil, ""
}

// areRivals is false if the second publish may be a retry, or if one of the two senders may have taken the row after the other had
// lost it. Either may be the one that lost it, because a relay that was slow publishes late.
func (j ownerJudge) areRivals(first, second *history.Exchange, event history.Carried) bool {
	f, a, b := j.facts, j.readsOf(first, event.Order), j.readsOf(second, event.Order)
	if first == second || f.Health.ProcessEndSeqAfter(first.Instance(), first.First.Seq) < second.First.Seq {
		return false
	}
	apart, isOneInstance := max(b.latest-a.earliest, a.latest-b.earliest), first.Instance() == second.Instance()
	switch {
	case f.Trial.Contest && !isOneInstance && apart < j.lease:
		return true
	case !isUndisturbed(f), !isStoredTwice(f, event, isOneInstance):
		return false
	case j.claimsRows && a.hasRead() && apart >= j.lease, j.hasLetGoBefore(first, a, b):
		return false
	case isOneInstance:
		wasAnsweredAtOnce := first.OneWay != nil || first.Reply != nil && first.Reply.At-first.First.At < j.lease
		mayBeDirectSend := first.Role() == faults.App && wasAnsweredAtOnce
		hasOwnReason := b.hasRead() && (b.last != a.last || mayBeDirectSend)
		return hasOwnReason && second.First.At-first.First.At < j.timeout
	case a.hasRead() && b.hasRead():
		return f.Trial.Slow // elsewhere they meet only by chance
	}
	return apart < j.timeout
}

// hasLetGoBefore reports whether the first sender was done with the row before the second took it, as after a timeout or a failed
// mark. It has then closed its connection, ended the transaction of its read, or tried to write to the outbox.
// A prompt mark by the app does not count: it takes the row out of the outbox, so later readings are for other rows.
func (j ownerJudge) hasLetGoBefore(first *history.Exchange, own, next readSpan) bool {
	if first.IsTwoWay() && !first.ReplyDelivered() {
		return true
	}
	if !next.hasRead() {
		return false
	}
	isBetween := func(x *history.Exchange) bool {
		isOther := x != nil && x != next.last
		return isOther && x.First.Seq > first.First.Seq && x.First.Seq < endOfRead(next.last).Seq
	}
	if own.hasRead() && isBetween(own.last.EndOfTransaction()) {
		return true
	}
	all, isMarked := j.facts.Traffic.Exchanges, false
	for _, x := range all[sort.Search(len(all), func(i int) bool { return all[i].First.Seq > first.First.Seq }):] {
		if x.First.Seq > endOfRead(next.last).Seq {
			break
		}
		triesToWrite := x.Refused() || x.Writes() && takesRows(j.facts, x)
		if !isBetween(x) || x.Instance() != first.Instance() || !triesToWrite {
			continue
		}
		if isMarked = isMarked || j.isPromptMarkByApp(x, own); x.Refused() || !isMarked {
			return true
		}
	}
	return false
}

// isPromptMarkByApp reports whether the app's write committed too soon after the reading of the row to be the record of a timeout.
func (j ownerJudge) isPromptMarkByApp(write *history.Exchange, read readSpan) bool {
	end := write.EndOfTransaction()
	hasCommitted := end != nil && end.WasSeenToCommit()
	return write.Role() == faults.App && hasCommitted && end.Answer.At-read.latest < j.lease
}

// isStoredTwice reports whether the log has two equal copies of the event. If the order stands for the id, equal messages of one
// sender may be several events, such as one for each line of the order.
func isStoredTwice(f *facts.Facts, event history.Carried, needsOwnID bool) bool {
	hasContent := map[string]bool{}
	for _, e := range f.Log.EntriesWithID(event.EventID) {
		if hasContent[e.Content] {
			return !needsOwnID || e.EventID != e.Order
		}
		hasContent[e.Content] = true
	}
	return false
}

// readSpan is the time within which a relay must have taken a row. The wire does not show which rows a read returned.
type readSpan struct {
	earliest, latest time.Duration
	// last is nil if the sender has read no rows.
	last *history.Exchange
}

func (s readSpan) hasRead() bool { return s.last != nil }

// String returns the words between a sender's name and what it did next.
func (s readSpan) String() string {
	if !s.hasRead() {
		return "read no rows, and"
	}
	return "read rows at " + evidence.FormatTime(s.latest) + ", and"
}

// readsOf returns the span of the relay's reads between the call for the order and the publish.
func (j ownerJudge) readsOf(publish *history.Exchange, order string) readSpan {
	reads, call := j.readsByInstance[publish.Instance()], cmp.Or(j.facts.History.Call(order), &history.Event{})
	indexAfter := func(e *history.Event) int {
		return sort.Search(len(reads), func(i int) bool { return endOfRead(reads[i]).Seq > e.Seq })
	}
	from, to := indexAfter(call), indexAfter(publish.First)
	if from >= to {
		return readSpan{call.At, publish.First.At, nil}
	}
	return readSpan{reads[from].Sent().At, endOfRead(reads[to-1]).At, reads[to-1]}
}
