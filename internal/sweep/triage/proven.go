package triage

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// A quick run proves each cause once. It looks at a further violation only if that gives the user a simpler file to keep.

// isCauseCovered reports whether a violation with this cause has been reproduced, or is being replayed. The caller holds the lock.
func (f *Findings) isCauseCovered(property, cause string) bool {
	v := f.latestViolationByCause[property+" "+cause]
	return v != nil && (v.Reproduced.Failed > 0 || v.Reproduced.Runs == 0)
}

// isBugCovered also accepts a cause that the report takes for the same bug. The caller holds the lock.
func (f *Findings) isBugCovered(property, cause string) bool {
	return slices.ContainsFunc(f.faultsAndCausesByProperty[property], func(s report.Seen) bool {
		return report.AreRelatedCauses(s.Cause, cause) && f.isCauseCovered(property, s.Cause)
	})
}

// isSimplerThanSaved reports whether the scenario is the first plain one for a cause that fails the run. The caller holds the lock.
func (f *Findings) isSimplerThanSaved(property, cause string, s scenario.Scenario) bool {
	v := f.latestViolationByCause[property+" "+cause]
	if v == nil || cause == "" || !f.isPropertyClaimed[property] {
		return false
	}
	return !report.HasPlainFault(*v) && report.ArePlain(s.AllFaults())
}

// hasOnlyLongFindings reports whether the property's saved scenarios need more than one plain fault. The caller holds the lock.
func (f *Findings) hasOnlyLongFindings(property string) bool {
	return f.isPropertyClaimed[property] && !slices.ContainsFunc(f.allFindings, func(x *finding) bool { return x.property == property && report.HasPlainFault(*x.reportEntry) })
}

// ShowsNewCause reports whether a trial of a quick run seems to show another bug. The suspect that came first must not hide that one.
func (tr *Triager) ShowsNewCause(ctx context.Context, t Trial) bool {
	return tr.IsQuick && slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) (isNew bool) {
		if !p.Claimed || len(p.Violations) == 0 {
			return false
		}
		explained, err := explain(ctx, t, p.Property, p.Violations[0])
		if cause := explained.sightingIn(t).Cause; err == nil && cause != "" {
			tr.Findings.withLock(func() { isNew = !tr.Findings.isBugCovered(p.Property, cause) })
		}
		return isNew
	})
}

// HasSeen reports whether a trial has violated the property.
func (f *Findings) HasSeen(property string) (isSeen bool) {
	f.withLock(func() { isSeen = len(f.faultsAndCausesByProperty[property]) > 0 })
	return isSeen
}

// AddIfProven lists the violations of one cell in a chain, if all their causes are covered. Otherwise it adds nothing.
func (tr *Triager) AddIfProven(ctx context.Context, chain Trial, cell scenario.Scenario) bool {
	if !tr.IsQuick || chain.TargetMisbehaved || chain.Judgement.Verdict == properties.UnknownResult {
		return false
	}
	f, sightingsByProperty := tr.Findings, map[string][]report.Sighting{}
	for _, p := range chain.Judgement.Results {
		for _, v := range violationsWorthExplaining(chain, p.Violations) {
			explained, err := explain(ctx, chain, p.Property, v)
			sighting := explained.sightingIn(chain)
			if err != nil || !f.isProven(p.Property, sighting.Cause, cell) {
				return false
			}
			sightingsByProperty[p.Property] = append(sightingsByProperty[p.Property], sighting)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for property, sightings := range sightingsByProperty {
		for _, s := range sightings {
			f.faultsAndCausesByProperty[property] = report.AddSighting(f.faultsAndCausesByProperty[property], s)
		}
		f.addUntriagedViolation(property, Trial{Scenario: cell}, tr.Executor.ReplayCommand(cell))
	}
	return len(sightingsByProperty) > 0
}

func (f *Findings) isProven(property, cause string, cell scenario.Scenario) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.isBugCovered(property, cause) && !f.isSimplerThanSaved(property, cause, cell)
}
