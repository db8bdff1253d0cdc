package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func perCustomerOrder() Rule {
	return Rule{
		Name: PerCustomerOrder,
		Description: "The events of one customer's orders reach the broker in the order in which the orders committed. The log of Postgres gives that order. " +
			"It also does so for overlapping transactions, if the app answered both with ok. Without that log, two orders are compared only if the " +
			"first was seen committed before the app was asked for the second. Only the position of each order's first event counts, so duplicates " +
			"may come later. Events in different Kafka partitions have no order at all, so that is a violation too: the events of one customer need " +
			"one key.",
		MayNotApply: true,
		Judge:       judgePerCustomerOrder,
	}
}

// orderedPair holds two orders of one customer. The first order committed before the second.
type orderedPair struct {
	first, second   string
	commitOrderNote string // a note that shows which one committed first
}

func judgePerCustomerOrder(f *facts.Facts) (r Finding) {
	if !slices.Contains(f.Trial.Claims, PerCustomerOrder) {
		return Finding{NotApplicable: true} // most outboxes do not guarantee the sequence of events
	}
	pairs := r.orderedPairs(f)
	if f.Log.HasLostMessages && len(pairs) > 0 {
		r.addUnknownReason("messages have disappeared from the broker's log, so the first event of each order is not known")
		return r
	}
	byPosition := func(a, b facts.LogEntry) int { return cmp.Compare(a.Position, b.Position) }
	for _, p := range pairs {
		reported := slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Order == p.second })
		if reported || len(f.Log.EntriesByOrder[p.first]) == 0 || len(f.Log.EntriesByOrder[p.second]) == 0 {
			continue // the rule no-lost-event reports a missing event
		}
		var summary, note string
		a, b := slices.MinFunc(f.Log.EntriesByOrder[p.first], byPosition), slices.MinFunc(f.Log.EntriesByOrder[p.second], byPosition)
		switch {
		case a.Partition != b.Partition:
			summary = fmt.Sprintf("%s and %s belong to one customer, but their events are in different partitions: nothing keeps them in order", p.first, p.second)
			note = fmt.Sprintf("the first event of %s is in partition %s with the key %q, and the first event of %s is in partition %s with the key %q", p.first, a.Partition, a.Key, p.second, b.Partition, b.Key)
		case a.Position > b.Position:
			summary = fmt.Sprintf("the event of %s came before that of %s, which the same customer had placed before", p.second, p.first)
			note = fmt.Sprintf("the first event of %s is at position %d, and the first event of %s is at position %d", p.first, a.Position, p.second, b.Position)
		default:
			continue
		}
		r.addViolation(Violation{Summary: summary, Order: p.second, EventID: b.EventID, Evidence: evidence.Lines(f, p.second, b.EventID, []string{p.commitOrderNote, note})})
	}
	return r
}

// orderedPairs returns each pair of one customer's orders for which the harness knows which order committed first.
// Among the pairs with the same second order, the pair whose first order is the most recent comes first. The
// verdict becomes unknown if the app confirmed an order before the customer's next call, but the time of that
// order's commit is unknown.
func (r *Finding) orderedPairs(f *facts.Facts) (pairs []orderedPair) {
	calls := slices.DeleteFunc(slices.Clone(f.History.Calls), func(e *history.Event) bool { return !f.Orders.IsCommitted(e.Call.Order) })
	commits := map[string][]history.Commit{}
	for i, call := range calls {
		order := call.Call.Order
		commits[order] = f.Commits.PossibleCommitsOf(order)
		for _, earlierCall := range slices.Backward(calls[:i]) {
			earlier := earlierCall.Call.Order
			if earlierCall.Call.Customer != call.Call.Customer {
				continue
			}
			if a, b := commits[earlier], commits[order]; len(a) > 0 && len(b) > 0 {
				// A caller that gave up on an order did not wait for its commit, so the caller cannot expect the
				// events in a particular sequence.
				if a[len(a)-1].At < call.At || f.Orders.AnsweredOK(earlier) && f.Orders.AnsweredOK(order) {
					pairs = slices.Concat(pairs, pairIfOrderedInWAL(earlier, order, a, b), pairIfOrderedInWAL(order, earlier, b, a))
				}
			} else if proof := firstProofOfCommit(f, earlier); proof.Seq < call.Seq {
				pairs = append(pairs, orderedPair{earlier, order,
					fmt.Sprintf("%s was committed by %s, and the app was asked for %s at %s", earlier, evidence.FormatTime(proof.At), order, evidence.FormatTime(call.At))})
			} else if f.Orders.AnsweredOK(earlier) && f.History.Answer(earlier).Seq < call.Seq {
				r.addUnknownReason("nothing shows when " + earlier + " was committed, so it cannot be compared with the customer's next order")
			}
		}
	}
	return pairs
}

// pairIfOrderedInWAL returns the two orders as a pair if, in the WAL, all commits of the first order precede all commits of
// the second.
func pairIfOrderedInWAL(first, second string, firstCommits, secondCommits []history.Commit) []orderedPair {
	last, next := firstCommits[len(firstCommits)-1], secondCommits[0]
	if last.Position >= next.Position {
		return nil
	}
	return []orderedPair{{first, second, fmt.Sprintf("the log of Postgres has the commit of %s at %s, followed by the commit of %s at %s",
		first, evidence.FormatTime(last.At), second, evidence.FormatTime(next.At))}}
}

// firstProofOfCommit returns the first history event that shows that the order has committed. Two kinds of event
// show this. One is a result of the manifest's committed query that contains the order's row. The other is the end
// of the last transaction that wrote to the orders table while the app placed the order.
func firstProofOfCommit(f *facts.Facts, order string) *history.Event {
	reading, commits := f.Orders.Committed[order].FirstReading, f.Orders.WireCommits(order)
	own := slices.DeleteFunc(commits.Confirmed, func(x *facts.Exchange) bool { return !f.Orders.WritesOrderTable(x) })
	if len(own) == 0 || len(commits.Unanswered) > 0 {
		return reading
	}
	if last := slices.MaxFunc(own, func(a, b *facts.Exchange) int { return a.Answer.Seq - b.Answer.Seq }); last.Answer.Seq < reading.Seq {
		return last.Answer
	}
	return reading
}
