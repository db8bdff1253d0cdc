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
		About: "The events of one customer's orders reach the broker in the order in which the orders committed. The log of Postgres gives that order. " +
			"It also does so for overlapping transactions, if the app answered both with ok. Without that log, two orders are compared only if the " +
			"first was seen committed before the app was asked for the second. Only the position of each order's first event counts, so duplicates " +
			"may come later. Events in different Kafka partitions have no order at all, so that is a violation too: the events of one customer need " +
			"one key.",
		Optional: true,
		Judge:    judgePerCustomerOrder,
	}
}

// orderedPair is two orders of one customer, in the order of their commits.
type orderedPair struct {
	first, second string
	proof         string // a note that shows which one committed first
}

func judgePerCustomerOrder(f *facts.Facts) (r Finding) {
	if !slices.Contains(f.Trial.Claims, PerCustomerOrder) {
		return Finding{NotApplicable: true} // most outboxes do not guarantee any order
	}
	pairs := r.orderedPairs(f)
	if f.Log.LostMessages && len(pairs) > 0 {
		r.unknown("messages have disappeared from the broker's log, so the first event of each order is not known")
		return r
	}
	byPosition := func(a, b facts.LogEntry) int { return cmp.Compare(a.Position, b.Position) }
	for _, p := range pairs {
		reported := slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Order == p.second })
		if reported || len(f.Log.ByOrder[p.first]) == 0 || len(f.Log.ByOrder[p.second]) == 0 {
			continue // a missing event belongs to no-lost-event
		}
		var summary, note string
		a, b := slices.MinFunc(f.Log.ByOrder[p.first], byPosition), slices.MinFunc(f.Log.ByOrder[p.second], byPosition)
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
		r.fail(Violation{Summary: summary, Order: p.second, EventID: b.EventID, Evidence: evidence.Lines(f, p.second, b.EventID, []string{p.proof, note})})
	}
	return r
}

// orderedPairs returns the pairs of orders of one customer whose commits have a known order, the
// nearest pair first. It adds a reason for unknown if the app confirmed an order before the
// customer's next call, but nothing shows when that order committed.
func (r *Finding) orderedPairs(f *facts.Facts) (pairs []orderedPair) {
	calls := slices.DeleteFunc(slices.Clone(f.History.Calls), func(e *history.Event) bool { return !f.Orders.IsCommitted(e.Call.Order) })
	commits := map[string][]history.Commit{}
	for i, call := range calls {
		order := call.Call.Order
		commits[order] = f.Commits.CandidatesFor(order)
		for _, earlierCall := range slices.Backward(calls[:i]) {
			earlier := earlierCall.Call.Order
			if earlierCall.Call.Customer != call.Call.Customer {
				continue
			}
			if a, b := commits[earlier], commits[order]; len(a) > 0 && len(b) > 0 {
				// A caller that gave up on an order did not wait for its commit, and so expects no order.
				if a[len(a)-1].At < call.At || f.Orders.AnsweredOK(earlier) && f.Orders.AnsweredOK(order) {
					pairs = slices.Concat(pairs, pairByWAL(earlier, order, a, b), pairByWAL(order, earlier, b, a))
				}
			} else if proof := firstProofOfCommit(f, earlier); proof.Seq < call.Seq {
				pairs = append(pairs, orderedPair{earlier, order,
					fmt.Sprintf("%s was committed by %s, and the app was asked for %s at %s", earlier, evidence.Time(proof.At), order, evidence.Time(call.At))})
			} else if f.Orders.AnsweredOK(earlier) && f.History.Answer(earlier).Seq < call.Seq {
				r.unknown("nothing shows when " + earlier + " was committed, so it cannot be compared with the customer's next order")
			}
		}
	}
	return pairs
}

// pairByWAL returns the pair if all commits of the first order precede all commits of the second.
func pairByWAL(first, second string, ofFirst, ofSecond []history.Commit) []orderedPair {
	last, next := ofFirst[len(ofFirst)-1], ofSecond[0]
	if last.Position >= next.Position {
		return nil
	}
	return []orderedPair{{first, second, fmt.Sprintf("the log of Postgres has the commit of %s at %s, followed by the commit of %s at %s",
		first, evidence.Time(last.At), second, evidence.Time(next.At))}}
}

// firstProofOfCommit returns the first event that shows the order committed. That is a reading with
// its row, or the end of the last transaction that wrote the orders table while the order was placed.
func firstProofOfCommit(f *facts.Facts, order string) *history.Event {
	reading, commits := f.Orders.Committed[order].FirstRead, f.Orders.WireCommits(order)
	own := slices.DeleteFunc(commits.Seen, func(x *facts.Exchange) bool { return !f.Orders.WritesOrderTable(x) })
	if len(own) == 0 || len(commits.Unanswered) > 0 {
		return reading
	}
	if last := slices.MaxFunc(own, func(a, b *facts.Exchange) int { return a.Answer.Seq - b.Answer.Seq }); last.Answer.Seq < reading.Seq {
		return last.Answer
	}
	return reading
}
