package report

import (
	"slices"

	"github.com/outboxtest/outboxtest/properties"
)

// worstFirst returns the distinct outcomes of a list, from the worst to the mildest. It drops empty values, which
// belong to other kinds of violations or to results of older releases.
func worstFirst(outcomes []properties.Delivery) []properties.Delivery {
	all := []properties.Delivery{properties.Lost, properties.Stuck, properties.Stalled, properties.Late}
	return slices.DeleteFunc(all, func(d properties.Delivery) bool { return !slices.Contains(outcomes, d) })
}

// Outcomes returns the outcomes of the property's violations, the worst first. It includes the violations that were
// not replayed.
func (p Property) Outcomes() []properties.Delivery {
	var list []properties.Delivery
	for _, v := range p.Violations {
		list = append(list, v.Outcome)
	}
	for _, s := range p.Seen {
		list = append(list, s.Outcome)
	}
	return worstFirst(list)
}

// claimedOutcomes returns the outcomes of the violations that fail the run, the worst first.
func (r Result) claimedOutcomes() []properties.Delivery {
	var list []properties.Delivery
	for _, p := range r.Properties {
		if p.Claimed && p.Verdict == properties.Fail {
			list = append(list, p.Outcomes()...)
		}
	}
	return worstFirst(list)
}

// AddNotes appends the notes that the list does not have yet.
func AddNotes(list []properties.Note, notes ...properties.Note) []properties.Note {
	for _, note := range notes {
		if !slices.ContainsFunc(list, func(known properties.Note) bool { return known.Text == note.Text }) {
			list = append(list, note)
		}
	}
	return list
}

// noFaultFired reports whether the counts of a result show that it comes from fault-free runs only.
func noFaultFired(r Result) bool {
	return r.Points.Exercised == 0 && (r.Explored == nil || r.Explored.Struck == 0)
}

// ViolationTitle returns the violation's summary, preceded by its route and its outcome if it has them.
func ViolationTitle(v Violation) string { return withRoute(v.Route, summaryWithOutcome(v)) }

func summaryWithOutcome(v Violation) string {
	if v.Outcome == "" {
		return v.Summary
	}
	return string(v.Outcome) + ": " + v.Summary
}
