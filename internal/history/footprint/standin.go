package footprint

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// CountWithStandIns corrects the outcomes of a consumer whose events have gone to other programs too, as on a queue that they
// share. Their work counts for an event that the consumer has not completed, and for one for which they have done all of it.
// Otherwise they may only share a table with it, such as an inbox. All records must have the same commits, and there must be a stand-in.
func CountWithStandIns(outcomes []Outcome, own Record, standIns []Record, f manifest.Footprint) (corrected []Outcome) {
	others := standIns[0]
	for _, r := range standIns[1:] {
		others = others.joinedWith(r)
	}
	ofStandIns := Count(others, f)
	for _, joint := range Count(own.joinedWith(others), f) {
		o, ofStandIn := outcomeFor(joint.EventID, outcomes), outcomeFor(joint.EventID, ofStandIns)
		joint.HasStandIn = ofStandIn.EventID != ""
		if o.Times > 0 && ofStandIn.Times == 0 {
			joint = o
		}
		corrected = append(corrected, joint)
	}
	return corrected
}

func outcomeFor(eventID string, outcomes []Outcome) Outcome {
	if i := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.EventID == eventID }); i >= 0 {
		return outcomes[i]
	}
	return Outcome{}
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
