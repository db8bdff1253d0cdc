package footprint

import (
	"cmp"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Counter is [Count], or one of its variants for commits whose author is not certain.
type Counter func(Record, manifest.Footprint) []Outcome

// WithStandIns counts for a consumer whose events may have gone to other programs too, as on a queue that they share. Their work
// counts for an event that the consumer has not completed, and for one for which they have done all of it. Otherwise they may only
// share a table with it, such as an inbox. All records must have the same commits.
func (count Counter) WithStandIns(own Record, standIns map[faults.Role]Record, f manifest.Footprint) (outcomes []Outcome) {
	if len(standIns) == 0 {
		return count(own, f)
	}
	others, standInByEvent := own.withOwnCommits(func(Commit) bool { return false }), map[string]faults.Role{}
	others.Deliveries, others.Calls, others.Faults = nil, nil, nil
	for _, program := range slices.Sorted(maps.Keys(standIns)) {
		others = others.joinedWith(standIns[program])
		for _, d := range standIns[program].Deliveries {
			standInByEvent[d.ID] = cmp.Or(standInByEvent[d.ID], program)
		}
	}
	ofConsumer, ofStandIns := byEvent(count(own, f)), byEvent(Count(others, f))
	for _, joint := range count(own.joinedWith(others), f) {
		joint.StandIn = standInByEvent[joint.EventID]
		if o := ofConsumer[joint.EventID]; o.Times > 0 && len(o.Unattributed) == 0 && ofStandIns[joint.EventID].Times == 0 {
			joint = o
		}
		outcomes = append(outcomes, joint)
	}
	return outcomes
}

func byEvent(outcomes []Outcome) map[string]Outcome {
	found := make(map[string]Outcome, len(outcomes))
	for _, o := range outcomes {
		found[o.EventID] = o
	}
	return found
}

// joinedWith returns the record of one program that has done the work of both.
func (r Record) joinedWith(other Record) Record {
	r.Deliveries = slices.SortedStableFunc(slices.Values(slices.Concat(r.Deliveries, other.Deliveries)), func(a, b Delivery) int { return cmp.Compare(a.At, b.At) })
	r.Calls = slices.SortedStableFunc(slices.Values(slices.Concat(r.Calls, other.Calls)), func(a, b Call) int { return cmp.Compare(a.At, b.At) })
	r.Faults = slices.Concat(r.Faults, other.Faults)
	r.Commits = slices.Clone(r.Commits)
	for i, c := range other.Commits {
		r.Commits[i].IsOwn = r.Commits[i].IsOwn || c.IsOwn
	}
	return r
}
