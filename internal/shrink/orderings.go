package shrink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// ordering says that one instance's exchange finished before another instance's request was sent. A hold can force it.
type ordering struct {
	first, then traffic.Exchange
	distance    int // from the violation
	// mirror is the same ordering with the two instances swapped, if the history shows that too.
	mirror *ordering
}

// forceOrderings proposes the scenario with the holds that force each ordering.
//
// For replicas of one role, an ordering and its mirror together come first, because then it does not
// matter which replica takes which part. A hold on their shared points comes next. A hold that names
// the instances comes last: it needs one particular replica to be behind, and a machine can start
// the replicas in the same order ten times in a row.
func forceOrderings(s scenario.Scenario, all []ordering) []scenario.Scenario {
	var ofReplicas, ofInstances []scenario.Scenario
	for _, o := range all {
		if o.mirror != nil {
			ofReplicas = append(ofReplicas, addFaults(s, o.hold(false), o.mirror.hold(false)))
		}
		if o.sameRole() {
			ofReplicas = append(ofReplicas, addFaults(s, o.hold(true)))
		}
		ofInstances = append(ofInstances, addFaults(s, o.hold(false)))
	}
	return append(ofReplicas, ofInstances...)
}

// orderings lists the orderings between instances that the exchanges show, likeliest to be a race first.
// It pairs each request with every other instance's last exchange, and with its last one at the same table.
func orderings(all traffic.List, focus []int) (list []ordering) {
	for i, then := range all {
		if !then.Holdable() || then.Reached != faults.After {
			continue
		}
		paired, pairedAtTable := map[faults.Instance]bool{}, map[faults.Instance]bool{}
		for _, first := range slices.Backward(all[:i]) {
			o, other := ordering{first: first, then: then}, first.Link.Instance
			if first.Done > then.Sent || other == then.Link.Instance || paired[other] && (!o.sameTable() || pairedAtTable[other]) {
				continue
			}
			paired[other], pairedAtTable[other] = true, pairedAtTable[other] || o.sameTable()
			o.distance, o.mirror = distance(focus, then.Sent), o.findMirror(all)
			list = append(list, o)
		}
	}
	slices.SortStableFunc(list, func(a, b ordering) int {
		return cmp.Or(
			trueFirst(a.sameRole(), b.sameRole()), trueFirst(a.sameTable(), b.sameTable()), trueFirst(a.sameServer(), b.sameServer()),
			trueFirst(a.mirror != nil, b.mirror != nil), a.distance-b.distance, a.gap()-b.gap(),
		)
	})
	return list
}

func (o ordering) sameRole() bool   { return o.first.Role() == o.then.Role() }
func (o ordering) sameServer() bool { return o.first.Link.Server == o.then.Link.Server }

// sameTable compares the last words of the two labels. That word is the table, or else the verb.
func (o ordering) sameTable() bool {
	a, b := string(o.first.Label), string(o.then.Label)
	return o.sameServer() && a[strings.LastIndexByte(a, ' ')+1:] == b[strings.LastIndexByte(b, ' ')+1:]
}

// gap returns the number of events from the first exchange to the second.
func (o ordering) gap() int { return o.then.Sent - o.first.Done }

// findMirror returns the mirror of an ordering between two replicas, or nil.
func (o ordering) findMirror(all traffic.List) *ordering {
	if !o.sameRole() {
		return nil
	}
	then := all.First(func(e traffic.Exchange) bool {
		return e.Link.Instance == o.first.Link.Instance && e.Sent > o.first.Sent && e.Series() == o.then.Series()
	})
	first := all.Last(func(e traffic.Exchange) bool {
		return e.Link.Instance == o.then.Link.Instance && e.Sent < o.then.Sent && e.Series() == o.first.Series()
	})
	if first == nil || then == nil || then.NamedByReply || then.Reached != faults.After || first.Done >= then.Sent {
		return nil
	}
	return &ordering{first: *first, then: *then}
}

// hold returns the fault that forces the ordering. If anyReplica is true, the fault matches whichever
// replica gets there first. Otherwise it names the instances of the history.
func (o ordering) hold(anyReplica bool) faults.Fault {
	return traffic.Hold(o.then.Point(faults.Before, anyReplica), o.first.Point(o.first.Reached, anyReplica))
}
