package known

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/report"
)

// accepts: one bug shows at dozens of points, and not at the same ones in every run, so its cause counts where it has a name.
func (e Entry) accepts(property string, s report.Sighting) bool {
	if e.Cause != "" && s.Cause != "" {
		return e.Property == property && e.Cause == s.Cause
	}
	return e.Property == property && slices.Contains(e.Faults, s.Fault)
}

// Accept adds the violations of claimed properties that are not on the list, and returns how many entries that took.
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

// Mark gives each known violation of a result its reason, and names the entries that are gone.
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
		if !seen && e.lookedFor(*r) {
			r.Gone = append(r.Gone, fmt.Sprintf("entry %d, %s (%s)", n+1, strings.TrimSpace(e.Property+" "+e.Cause), e.Reason))
		}
	}
}

// lookedFor reports whether the run swept everything, with every kind of fault of the entry.
func (e Entry) lookedFor(r report.Result) bool {
	kind := func(fault string) string { return fault[:strings.IndexAny(fault+" ", " ,")] }
	swept := map[string]bool{kind(report.Sight("", "").Fault): true}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			swept[kind(c.Fault)] = true
		}
	}
	whole := r.Only == "" && r.Points.Exercised > 0 && len(r.NotTried)+len(r.Unreached)+len(r.Doubts) == 0
	return whole && !slices.ContainsFunc(e.Faults, func(fault string) bool { return !swept[kind(fault)] })
}
