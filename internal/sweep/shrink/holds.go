package shrink

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// maxProposals is the largest number of scenarios that [ProposeHolds] returns.
	maxProposals = 32
	// maxPinnedProposals is the maximum number of proposals that come from [pinnedScenarios].
	maxPinnedProposals = 18
	// leadingPinnedProposals is how many proposals of [pinnedScenarios] come before the proposals of
	// [proposeLateReplies].
	leadingPinnedProposals = 2
	// maxSearchedExchanges is the number of exchanges near the violation that [ProposeHolds] searches for races.
	maxSearchedExchanges = 1000
)

// ProposeHolds proposes scenarios that repeat the timing of a failing trial. Each proposal is the trial's scenario
// with extra faults that force the same order of exchanges. All proposals are valid, and the most promising one
// comes first. A scenario with segments gets no proposals, because each segment numbers the exchanges from 1.
//
// The first proposals reproduce the state of the other connections at the moment when a fault fired. The later
// proposals reproduce the order of exchanges between two instances.
func ProposeHolds(h []history.Event, s scenario.Scenario) []scenario.Scenario {
	if len(s.Segments) > 0 {
		return nil
	}
	t := history.ReadTraffic(h)
	work := nonIdleDataExchanges(t)
	focus := historyIndexesOfViolation(h, work)
	pinned := pinnedScenarios(t, s)
	first := min(len(pinned), leadingPinnedProposals)
	list := slices.Concat(proposeLateRelayStarts(t, s), pinned[:first], proposeLateReplies(t, s, focus), pinned[first:min(len(pinned), maxPinnedProposals)])
	if !slices.ContainsFunc(s.Faults, FiresAtFixedTime) {
		list = append(list, forceOrderings(s, findOrderings(nearestExchanges(work, focus, maxSearchedExchanges), focus))...)
	}
	return validProposedScenarios(list, s)
}

// addFaults returns the scenario with more faults.
func addFaults(s scenario.Scenario, more ...faults.Fault) scenario.Scenario {
	return withFaults(s, s.Faults, more)
}

// validProposedScenarios returns the first [maxProposals] proposals that can be executed. It removes duplicates. It also
// removes the original scenario, which is known not to fail every time.
func validProposedScenarios(proposals []scenario.Scenario, original scenario.Scenario) (list []scenario.Scenario) {
	seen := scenarioSet{}
	_, _ = seen.add(original) // if it cannot be formatted, no valid proposal equals it
	for _, s := range proposals {
		if len(list) == maxProposals || hasConflictingHoldFaults(s.Faults) || s.Validate() != nil {
			continue
		}
		if isNew, _ := seen.add(s); isNew {
			list = append(list, s)
		}
	}
	return list
}

// hasConflictingHoldFaults reports whether the list contains the same hold twice, or a hold and another kind of fault at
// the same point.
func hasConflictingHoldFaults(list []faults.Fault) bool {
	for i, f := range list {
		for j, g := range list {
			if f.Do == faults.Hold && i != j && g.At != nil && *g.At == *f.At && (g.Do != faults.Hold || *g.Until == *f.Until) {
				return true
			}
		}
	}
	return false
}

// nonIdleDataExchanges lists the exchanges that change or find data, in the order in which they were sent. The list
// includes exchanges whose reply never reached the client.
func nonIdleDataExchanges(t *history.Traffic) history.Exchanges {
	withheld := slices.DeleteFunc(slices.Clone(t.All), func(e *history.Exchange) bool { return e.LastMomentReached != faults.Unanswered })
	list := slices.DeleteFunc(slices.Concat(t.Completed, withheld), func(e *history.Exchange) bool { return !e.IsWork() })
	slices.SortFunc(list, history.CompareBySendTime)
	return list
}

// historyIndexesOfViolation returns the indexes of the history events that place, publish or deliver an order that appears
// in a violation. If there are no such events, it returns the index of the last exchange.
func historyIndexesOfViolation(h []history.Event, work history.Exchanges) (indexes []int) {
	violated := map[string]bool{}
	for _, r := range properties.Judge(h).Results {
		for _, v := range r.Violations {
			violated[v.Order] = v.Order != ""
		}
	}
	for i, e := range h {
		carries := e.Wire != nil && slices.ContainsFunc(e.Wire.Carried(), func(c history.Carried) bool { return violated[c.Order] })
		if e.Call != nil && violated[e.Call.Order] || carries {
			indexes = append(indexes, i)
		}
	}
	if len(indexes) == 0 && len(work) > 0 {
		return []int{work[len(work)-1].DoneIndex}
	}
	return indexes
}

// nearestExchanges returns the n exchanges that are nearest to the history indexes in the argument focus. The
// exchanges are sorted by the time at which they were sent.
func nearestExchanges(all history.Exchanges, focus []int, n int) history.Exchanges {
	list := slices.SortedStableFunc(slices.Values(all), func(a, b *history.Exchange) int {
		return cmp.Compare(distanceToNearest(focus, a.SentIndex), distanceToNearest(focus, b.SentIndex))
	})
	return slices.SortedFunc(slices.Values(list[:min(n, len(list))]), history.CompareBySendTime)
}

// distanceToNearest returns the distance from index to the nearest element of focus, or -1 if focus is empty.
func distanceToNearest(focus []int, index int) int {
	nearest := -1
	for _, i := range focus {
		if d := max(i-index, index-i); nearest < 0 || d < nearest {
			nearest = d
		}
	}
	return nearest
}
