package shrink

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// ordering records that one instance finished an exchange before another instance sent a request. A hold can force
// the same order in another trial.
type ordering struct {
	earlier, later      *history.Exchange
	distanceToViolation int // the number of history events between this ordering and the violation
	// withReplicasSwapped is the same ordering with the two instances swapped, if the history shows that too.
	withReplicasSwapped *ordering
}

// forceOrderings proposes, for each ordering, the scenario with extra holds that force that ordering.
//
// For two replicas of one role, the first proposal forces the ordering in both directions, so either replica may
// be the faster one. The next proposal uses one hold that matches any replica. Proposals with a single hold on a
// named instance come last. Such a proposal works only if one particular replica is slower, and that replica can
// be slower by chance in ten replays in a row.
func forceOrderings(s scenario.Scenario, all []ordering) []scenario.Scenario {
	var ofReplicas, ofInstances []scenario.Scenario
	for _, o := range all {
		if o.withReplicasSwapped != nil {
			ofReplicas = append(ofReplicas, addFaults(s, o.holdFault(false), o.withReplicasSwapped.holdFault(false)))
		}
		if o.isSameRole() {
			ofReplicas = append(ofReplicas, addFaults(s, o.holdFault(true)))
		}
		ofInstances = append(ofInstances, addFaults(s, o.holdFault(false)))
	}
	return append(ofReplicas, ofInstances...)
}

// findOrderings lists the orderings between the exchanges of different instances. The orderings that are most
// likely to be races come first. Each request is paired with the latest exchange of every other instance, and with
// that instance's latest exchange on the same table.
func findOrderings(all history.Exchanges, focus []int) (list []ordering) {
	for i, then := range all {
		if !then.CanBeHeld() || then.LastMomentReached != faults.After {
			continue
		}
		paired, pairedAtTable := map[faults.Instance]bool{}, map[faults.Instance]bool{}
		for _, first := range slices.Backward(all[:i]) {
			o, other := ordering{earlier: first, later: then}, first.Link.Instance
			if first.DoneIndex > then.SentIndex || other == then.Link.Instance || paired[other] && (!o.isSameTable() || pairedAtTable[other]) {
				continue
			}
			paired[other], pairedAtTable[other] = true, pairedAtTable[other] || o.isSameTable()
			o.distanceToViolation, o.withReplicasSwapped = distanceToNearest(focus, then.SentIndex), o.findWithReplicasSwapped(all)
			list = append(list, o)
		}
	}
	slices.SortStableFunc(list, func(a, b ordering) int {
		return cmp.Or(
			lists.TrueFirst(a.isSameRole(), b.isSameRole()), lists.TrueFirst(a.isSameTable(), b.isSameTable()), lists.TrueFirst(a.isSameServer(), b.isSameServer()),
			lists.TrueFirst(a.withReplicasSwapped != nil, b.withReplicasSwapped != nil), a.distanceToViolation-b.distanceToViolation, a.eventsBetween()-b.eventsBetween(),
		)
	})
	return list
}

func (o ordering) isSameRole() bool   { return o.earlier.Process() == o.later.Process() }
func (o ordering) isSameServer() bool { return o.earlier.Link.Server == o.later.Link.Server }

// isSameTable reports whether the two exchanges go to the same server and their labels end in the same word. The
// last word of a label is the table's name, or the verb if there is no table.
func (o ordering) isSameTable() bool {
	return o.isSameServer() && o.earlier.Label.LastWord() == o.later.Label.LastWord()
}

// eventsBetween returns the number of history events from the first exchange to the second.
func (o ordering) eventsBetween() int { return o.later.SentIndex - o.earlier.DoneIndex }

// findWithReplicasSwapped returns the same ordering with the two replicas swapped, or nil if the history does not show that
// ordering.
func (o ordering) findWithReplicasSwapped(all history.Exchanges) *ordering {
	if !o.isSameRole() {
		return nil
	}
	then := all.First(func(e *history.Exchange) bool {
		return e.Link.Instance == o.earlier.Link.Instance && e.SentIndex > o.earlier.SentIndex && e.Series() == o.later.Series()
	})
	first := all.Last(func(e *history.Exchange) bool {
		return e.Link.Instance == o.later.Link.Instance && e.SentIndex < o.later.SentIndex && e.Series() == o.earlier.Series()
	})
	if first == nil || then == nil || then.LabelDependsOnReply || then.LastMomentReached != faults.After || first.DoneIndex >= then.SentIndex {
		return nil
	}
	return &ordering{earlier: first, later: then}
}

// holdFault returns the hold that forces the ordering. If anyReplica is true, the hold matches the first replica
// that reaches the exchange. Otherwise the hold names the same instances as the history.
func (o ordering) holdFault(anyReplica bool) faults.Fault {
	return history.HoldUntil(o.later.Point(faults.Before, anyReplica), o.earlier.Point(o.earlier.LastMomentReached, anyReplica))
}
