package shrink

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// The proposals in this file reproduce two accidents of timing in a failing trial: a relay that started late, and
// a reply that came late.

// proposeLateRelayStarts proposes scenarios that delay a relay's start until the commit that preceded that start
// in the failing trial. The proposal for the latest start comes first. A relay counts as started when it creates a
// replication slot. If the scenario has a fault at an idle poll, the relay's first poll also counts as a start.
func proposeLateRelayStarts(t *history.Traffic, s scenario.Scenario) (list []scenario.Scenario) {
	var last *history.CommitPoints
	next := t.NextCommit(0, "")
	for _, e := range t.All {
		firstPoll := e.N == 1 && slices.ContainsFunc(s.Faults, func(f faults.Fault) bool {
			return f.At != nil && f.At.Link.Matches(e.Link) && label.Of(f.At.Label) == e.Label.WithIdle()
		})
		if e.LabelDependsOnReply || !firstPoll && !e.Label.CreatesReplicationSlot() {
			continue
		}
		for next != nil && next.HistoryIndex < e.DoneIndex {
			last, next = next, t.NextCommit(next.HistoryIndex+1, "")
		}
		if last == nil {
			continue
		}
		fault := lastFaultBefore(t, s, last.HistoryIndex)
		if fault != nil && fault.Link.Instance == last.Before.Link.Instance {
			fault = nil
		}
		list = slices.Insert(list, 0, addFaults(s, last.HoldsToCommitBetween(fault, e.Point(faults.Before, false))...))
	}
	return list
}

// lastFaultBefore returns the point of the last fault that fired before an index of the history. It returns nil if
// no fault fired, or if the last fault fired at a fixed time.
func lastFaultBefore(t *history.Traffic, s scenario.Scenario, index int) *faults.Point {
	for _, e := range slices.Backward(t.View.FiredFaults) {
		if t.View.IndexOf(e) < index && e.Fault.Index < len(s.Faults) {
			return s.Faults[e.Fault.Index].At
		}
	}
	return nil
}

// maxLateReplyProposals is the maximum number of proposals from [proposeLateReplies].
const maxLateReplyProposals = 4

// proposeLateReplies proposes scenarios in which a reply comes too late. The replies nearest to the violation come
// first. On a busy machine, an instance may time out just as a reply arrives. A hold cannot reproduce that,
// because holds do not control timers. The history shows such a timeout as a rollback during another exchange of
// the same instance. A hang fault at that exchange causes the timeout every time.
func proposeLateReplies(t *history.Traffic, s scenario.Scenario, focus []int) (list []scenario.Scenario) {
	var timedOut history.Exchanges
	for _, rollback := range t.All {
		if rollback.Kind != label.KindRollback {
			continue
		}
		txStart := 0
		if begin := t.All.Last(func(e *history.Exchange) bool {
			return e.Conn == rollback.Conn && e.ReceivedIndex < rollback.ReceivedIndex && e.Kind == label.KindBegin
		}); begin != nil {
			txStart = begin.ReceivedIndex
		}
		if last := t.All.Last(func(e *history.Exchange) bool {
			otherServer := e.Link.Instance == rollback.Link.Instance && e.Link != rollback.Link
			duringTx := e.ReceivedIndex > txStart && e.ReceivedIndex < max(rollback.ReceivedIndex, rollback.DoneIndex)
			return otherServer && duringTx && e.IsTwoWay() && e.DoneIndex >= 0 && !e.Label.IsConnectionSetup()
		}); last != nil {
			timedOut = append(timedOut, last)
		}
	}
	slices.SortStableFunc(timedOut, func(a, b *history.Exchange) int {
		return cmp.Compare(distanceToNearest(focus, a.ReceivedIndex), distanceToNearest(focus, b.ReceivedIndex))
	})
	// A fault that did not fire had no part in the failure.
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f faults.Fault) bool { return indexWhereFired(t.View, f) < 0 })
	for _, e := range timedOut[:min(len(timedOut), maxLateReplyProposals)] {
		list = append(list, addFaults(s, faults.Fault{At: e.Point(faults.Unanswered, false), Do: faults.Hang}))
	}
	return list
}
