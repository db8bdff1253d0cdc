package triage

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// A quick run proves each bug once. It looks at a further violation only if that gives the user a simpler file to keep.

// proof is a violation that has got a report entry.
type proof struct {
	property string
	// seen is the violation as it was first seen. Shrinking changes the entry.
	seen  report.Violation
	entry *report.Violation
}

// proofsOf returns the violations of the same bug that have been reproduced, or are being replayed. The caller holds the lock.
func (f *Findings) proofsOf(property string, seen report.Violation) []proof {
	return lists.Keep(f.proofs, func(p proof) bool {
		isRefuted := p.entry.Reproduced.Runs > 0 && p.entry.Reproduced.Failed == 0
		return p.property == property && !isRefuted && report.MayShareRoot(p.seen, seen)
	})
}

// isAnyAsSimple reports whether one of the proofs gives the user as good a file as the scenario would. The caller holds the lock.
func (f *Findings) isAnyAsSimple(proofs []proof, s scenario.Scenario) bool {
	return slices.ContainsFunc(proofs, func(p proof) bool {
		isWorthSimplifying := p.seen.Sighting.Cause != "" && f.isPropertyClaimed[p.property] && !report.HasPlainFault(*p.entry)
		return !isWorthSimplifying || !report.ArePlain(s.AllFaults())
	})
}

// hasOnlyLongFindings reports whether the property's saved scenarios need more than one plain fault. The caller holds the lock.
func (f *Findings) hasOnlyLongFindings(property string) bool {
	return f.isPropertyClaimed[property] && !slices.ContainsFunc(f.allFindings, func(x *finding) bool { return x.property == property && report.HasPlainFault(*x.reportEntry) })
}

// Suspect is a violation whose cause the run has not proven.
type Suspect struct {
	Property  string
	Violation properties.Violation
	Seen      report.Violation
}

// MayBeSameBug reports whether a proof of the other may cover this one. Without a cause, nothing says that it does not.
func (s Suspect) MayBeSameBug(other Suspect) bool {
	lacksCause := s.Seen.Sighting.Cause == "" || other.Seen.Sighting.Cause == ""
	return s.Property == other.Property && (lacksCause || report.MayShareRoot(other.Seen, s.Seen))
}

// NewSuspects returns the further bugs that a trial of a quick run seems to show. The bug that came first must not hide them.
func (tr *Triager) NewSuspects(ctx context.Context, t Trial) (suspects []Suspect) {
	for _, p := range t.Judgement.Results {
		if !tr.Findings.IsQuick || !p.Claimed || len(p.Violations) == 0 {
			continue
		}
		explained, err := tr.explain(ctx, t, p.Property, p.Violations[0])
		seen, isProven := explained.seenIn(t), false
		tr.Findings.withLock(func() {
			isProven = len(tr.Findings.proofsOf(p.Property, seen)) > 0 || seen.Sighting.Cause == "" && tr.Findings.isWellKnown(p.Property, t.Scenario, t.IsRandom)
		})
		if err == nil && !isProven {
			suspects = append(suspects, Suspect{p.Property, p.Violations[0], seen})
		}
	}
	return suspects
}
