package triage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/shrink"
	"github.com/outboxtest/outboxtest/properties"
)

// maxTriagedPerRole is the default of [Findings.TriagedPerRole].
// Any further violations usually come from the same bug. Confirming each lost event would take ten
// times the delivery deadline.
const maxTriagedPerRole = 5

// untriagedViolation is a violation that the report lists, but that was not replayed or shrunk.
type untriagedViolation struct {
	faultSignature string
	reportEntry    report.More
}

// HasViolationForSameFaults reports whether the scenario's faults have already caused a violation of a claimed property,
// ignoring their occurrence numbers. The earlier violation must have been reproduced, or listed without a replay.
// Confirming the same loss again would take long and show nothing new.
func (f *Findings) HasViolationForSameFaults(s scenario.Scenario) bool {
	kind := faultSignature(s)
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.allFindings, func(x *finding) bool {
		return f.isPropertyClaimed[x.property] && x.faultSignature == kind && x.reportEntry.Reproduced.Failed > 0
	}) || slices.ContainsFunc(f.propertyNames, func(property string) bool {
		return f.isPropertyClaimed[property] && f.hasUntriagedViolation(property, kind)
	})
}

// faultSignature describes a scenario's faults without their occurrence numbers. A fault at the same statement of
// another order shows the same bug, so it gets the same signature. Another route is other code.
func faultSignature(s scenario.Scenario) string {
	var kinds []string
	for _, f := range s.AllFaults() {
		// All silence faults on one link share a signature. A client that has no timeout for one request usually
		// has none for its other requests, and each such trial takes over a minute.
		if f.Do == faults.Silence {
			kinds = append(kinds, fmt.Sprintf("%s %s/%s", f.Do, f.Target().Role, f.Target().Server))
			continue
		}
		f.Drop = nil
		kinds = append(kinds, shrink.AtFirstOccurrence(f).String())
	}
	// The same request of another operation is other code.
	for _, segment := range s.Segments {
		if operations := (scenario.Scenario{Workload: segment.Workload}).Operations(); len(segment.Faults) > 0 && len(operations) > 0 {
			kinds = append(kinds, operations...)
		}
	}
	return keyInRoute(s.Route, cmp.Or(strings.Join(kinds, " and "), noFault))
}

func keyInRoute(route, key string) string {
	if route == "" {
		return key
	}
	return key + " in " + route
}

// HasProven reports whether a replay has confirmed a violation of the route that matches.
func (f *Findings) HasProven(route string, matches func(report.Violation) bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.allFindings, func(x *finding) bool {
		return x.reportEntry.Route == route && x.reportEntry.Reproduced.Failed > 0 && matches(*x.reportEntry)
	})
}

// findingsOf returns the findings of a property in one route, and in a quick run those in a relay too. The caller holds the lock.
func (f *Findings) findingsOf(property, route string) []*finding {
	return lists.Keep(f.allFindings, func(x *finding) bool {
		isShared := f.IsQuick && report.IsInRelay(x.reportEntry.Sighting)
		return x.property == property && (x.reportEntry.Route == route || isShared)
	})
}

// findViolationBySingleFault returns a known violation of the property that one of the scenario's faults reproduces on its
// own, in every replay. The caller holds the lock.
func (f *Findings) findViolationBySingleFault(property string, s scenario.Scenario) *report.Violation {
	for _, fault := range s.AllFaults() {
		key := faultKey(fault)
		for _, x := range f.findingsOf(property, s.Route) {
			if x.failedInEveryReplay() && key != "" && x.singleFaultKey == key {
				return x.reportEntry
			}
		}
	}
	return nil
}

// ExpectsViolation reports whether the scenario's trial will probably show a violation that the run knows well
// enough. If so, the trial may use shortened waits.
func (f *Findings) ExpectsViolation(s scenario.Scenario, random bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.propertyNames, func(property string) bool {
		mayBeSaved := f.IsQuick && report.ArePlain(s.AllFaults()) && f.hasOnlyLongFindings(property) // that needs the full waits
		return f.isWellKnown(property, s, random) && !mayBeSaved
	})
}

// AcceptsShortenedTrial reports whether the result of a trial with shortened waits can be accepted. A pass is always
// accepted. A violation is accepted if trials with full waits have already shown it for similar faults. In a quick run, so
// is a warning that the run has given already.
func (f *Findings) AcceptsShortenedTrial(t Trial, random bool) bool {
	violated := ViolatedProperties(t.Judgement)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.IsQuick { // it has no silences, whose warnings depend on the wait
		violated = slices.DeleteFunc(violated, func(property string) bool { return f.isPropertyWarning[property] })
	}
	return t.InfraErr == nil && (len(violated) > 0 || t.Judgement.Verdict == properties.Pass) &&
		!slices.ContainsFunc(violated, func(property string) bool { return !f.isWellKnown(property, t.Scenario, random) })
}

// isWellKnown reports whether one more violation of the property by the scenario would show nothing new. One stall is
// enough for all silences on its link. Once the answer is true, it stays true. The caller holds the lock.
func (f *Findings) isWellKnown(property string, s scenario.Scenario, random bool) bool {
	hasStalled := property == properties.SurvivesSilentConnections && f.violationBySignature[property+" "+faultSignature(s)] != nil
	return hasStalled || f.hasEnoughFindings(property, s, random)
}

// hasEnoughFindings reports whether faults on one of the scenario's roles have caused [Findings.TriagedPerRole] reliable
// violations of the property in its route. Violations from cells and violations from random scenarios are counted separately.
// Once the answer is true, it stays true. The caller holds the lock.
func (f *Findings) hasEnoughFindings(property string, s scenario.Scenario, random bool) bool {
	return slices.ContainsFunc(FaultedRoles(s), func(role faults.Role) bool {
		n := 0
		for _, x := range f.findingsOf(property, s.Route) {
			if isReliable := x.isShrinkingDone && x.failedInEveryReplay(); isReliable && x.isFromRandomScenario == random && slices.Contains(x.faultedRoles, role) {
				n++
			}
		}
		return n >= f.TriagedPerRole
	})
}

// addUntriagedViolation lists a violation that will not be replayed or shrunk. It lists only one violation per
// [Trial.signature]. The caller holds the lock.
func (f *Findings) addUntriagedViolation(property string, t Trial, command string) {
	if kind := t.signature(); !f.hasUntriagedViolation(property, kind) {
		f.untriagedByProperty[property] = append(f.untriagedByProperty[property], untriagedViolation{kind, report.More{Route: t.Scenario.Route, Fault: faults.FormatFaults(t.Scenario.AllFaults()), Command: command}})
	}
}

func (f *Findings) hasUntriagedViolation(property, pointKind string) bool {
	return slices.ContainsFunc(f.untriagedByProperty[property], func(u untriagedViolation) bool { return u.faultSignature == pointKind })
}

// FaultedRoles returns the roles that a scenario's faults hit.
func FaultedRoles(s scenario.Scenario) (roles []faults.Role) {
	for _, f := range s.AllFaults() {
		if traits := f.Do.Traits(); !traits.OnlyReorders && traits.ActsOn != faults.AServer {
			roles = append(roles, faults.Role(f.Target().Role))
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// faultKey describes a fault without its occurrence number, its replica and its restart condition. The key is
// empty for a fault that fires at a fixed time, or that has the field Until.
func faultKey(f faults.Fault) string {
	if f.At == nil || f.Until != nil {
		return ""
	}
	return fmt.Sprintf("%s %s at %s/%s %q %s %s", f.Do, f.Server, f.At.Link.Role, f.At.Link.Server, f.At.Label, f.At.Moment, f.With)
}

// mergeIfDuplicate merges a shrunk finding into an earlier finding with the same property and [faultSignature].
// Two random scenarios may show the same bug. The result is true if the finding was merged.
func (f *Findings) mergeIfDuplicate(x *finding, smallest scenario.Scenario) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := x.property + " " + faultSignature(smallest)
	known := f.violationBySignature[key]
	if known == nil || known == x.reportEntry {
		f.violationBySignature[key] = x.reportEntry
		return false
	}
	known.Cells += x.reportEntry.Cells
	for k, v := range f.violationBySignature {
		if v == x.reportEntry {
			f.violationBySignature[k] = known
		}
	}
	f.allFindings = slices.DeleteFunc(f.allFindings, func(other *finding) bool { return other == x })
	return true
}
