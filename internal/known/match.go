package known

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/report"
)

// accepts reports whether the entry covers a violation. It prefers to compare causes, because one bug shows at
// dozens of points, and at different points in each run.
func (e Entry) accepts(property string, s report.Sighting) bool {
	if e.Cause != "" && s.Cause != "" {
		return e.Property == property && e.Cause == s.Cause
	}
	return e.Property == property && slices.Contains(e.Faults, s.Fault)
}

// Accept adds the violations of claimed properties that are not on the list yet, and returns the number of new
// entries.
func (l *List) Accept(r report.Result, reason string) int {
	var added []Entry
	for _, p := range r.Properties {
		for _, s := range p.Seen {
			if !p.Claimed || slices.ContainsFunc(l.Known, func(e Entry) bool { return e.accepts(p.Name, s.Sighting) }) {
				continue
			}
			i := slices.IndexFunc(added, func(e Entry) bool { return e.Property == p.Name && e.Cause == s.Cause })
			if i < 0 {
				i, added = len(added), append(added, Entry{Property: p.Name, Cause: s.Cause, Reason: strings.Join(strings.Fields(reason), " ")})
			}
			added[i].Faults = append(added[i].Faults, s.Fault)
			slices.Sort(added[i].Faults)
		}
	}
	l.Known = append(l.Known, added...)
	return len(added)
}

// Mark copies each entry's reason to the violations that it accepts, and records the entries that no longer occur
// in r.Gone.
func (l *List) Mark(r *report.Result) {
	for n, e := range l.Known {
		seen := false
		for _, p := range r.Properties {
			for i, s := range p.Seen {
				if e.accepts(p.Name, s.Sighting) {
					p.Seen[i].Known, seen = e.Reason, true
				}
			}
		}
		if !seen && e.wasSweptFor(*r) {
			r.Gone = append(r.Gone, fmt.Sprintf("entry %d, %s (%s)", n+1, strings.TrimSpace(e.Property+" "+e.Cause), e.Reason))
		}
	}
}

// wasSweptFor reports whether the run was a complete sweep that included every kind of fault that the entry names.
func (e Entry) wasSweptFor(r report.Result) bool {
	kindOf := func(fault string) string { return fault[:strings.IndexAny(fault+" ", " ,")] }
	swept := map[string]bool{kindOf(report.NewSighting("", "").Fault): true}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			swept[kindOf(c.Fault)] = true
		}
	}
	complete := r.Only == "" && r.Points.Exercised > 0 && len(r.NotTried)+len(r.Unreached)+len(r.Doubts) == 0
	return complete && !slices.ContainsFunc(e.Faults, func(fault string) bool { return !swept[kindOf(fault)] })
}
