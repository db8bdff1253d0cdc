package triage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/shrink"
	"github.com/outboxtest/outboxtest/properties"
)

// maxTriaged is how many violations of one property, caused by faults on the same role, are
// replayed and shrunk. They are usually one bug that shows at dozens of points, and each proof of
// a loss takes ten times the delivery deadline.
const maxTriaged = 5

// untriagedViolation is a violation that the report lists, but that was not replayed or shrunk.
type untriagedViolation struct {
	pointKind string
	entry     report.More
}

// AlreadyFailsAt reports whether a claimed property has failed at the same kind of point as the
// scenario has. That violation was either reproduced or left untriaged. A second proof of a loss
// takes long and shows nothing new.
func (f *Findings) AlreadyFailsAt(s scenario.Scenario) bool {
	kind := kindOfPoint(s)
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.list, func(x *finding) bool {
		return f.claimed[x.property] && x.pointKind == kind && x.violation.Reproduced.Failed > 0
	}) || slices.ContainsFunc(f.propertyNames, func(property string) bool {
		return f.claimed[property] && f.hasUntriaged(property, kind)
	})
}

// kindOfPoint names a scenario's faults without their occurrence numbers, because the same
// statement for another order shows the same bug.
func kindOfPoint(s scenario.Scenario) string {
	var kinds []string
	for _, f := range s.AllFaults() {
		// A client that lacks one timeout usually lacks the others too, and each proof takes over a minute.
		if f.Do == faults.Silence {
			kinds = append(kinds, fmt.Sprintf("%s %s/%s", f.Do, f.Target().Role, f.Target().Server))
			continue
		}
		f.Drop = nil
		kinds = append(kinds, shrink.AtFirstOccurrence(f).String())
	}
	return cmp.Or(strings.Join(kinds, " and "), noFault)
}

// findBySingleFault returns a violation of the property that one fault reproduces every time, if
// the scenario has that fault too. The caller holds the lock.
func (f *Findings) findBySingleFault(property string, s scenario.Scenario) *report.Violation {
	for _, fault := range s.AllFaults() {
		key := faultKey(fault)
		for _, x := range f.list {
			if x.property == property && x.alwaysFails() && key != "" && x.singleFault == key {
				return x.violation
			}
		}
	}
	return nil
}

// ExpectsViolation reports whether some property has enough violations from faults like those of
// the scenario. One more such violation needs no full proof.
func (f *Findings) ExpectsViolation(s scenario.Scenario, random bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.propertyNames, func(property string) bool { return f.hasEnough(property, s, random) })
}

// NeedsNoProof reports whether a trial with shortened waits may count. It may if it passed, or if
// every property that it violates has enough proven violations from such faults.
func (f *Findings) NeedsNoProof(t Trial, random bool) bool {
	violated := ViolatedProperties(t.Judgement)
	f.mu.Lock()
	defer f.mu.Unlock()
	return t.InfraErr == nil && (len(violated) > 0 || t.Judgement.Verdict == properties.Pass) &&
		!slices.ContainsFunc(violated, func(property string) bool { return !f.hasEnough(property, t.Scenario, random) })
}

// hasEnough reports whether faults on one of the scenario's roles have caused [maxTriaged]
// reliable violations of the property. Cells and random scenarios are counted separately. Once the
// answer is true, it stays true. The caller holds the lock.
func (f *Findings) hasEnough(property string, s scenario.Scenario, random bool) bool {
	return slices.ContainsFunc(faultedRoles(s), func(role faults.Role) bool {
		n := 0
		for _, x := range f.list {
			if x.property == property && x.random == random && x.refined && x.alwaysFails() && slices.Contains(x.roles, role) {
				n++
			}
		}
		return n >= maxTriaged
	})
}

// addUntriaged lists a violation without triage, once for each kind of point. The caller holds the lock.
func (f *Findings) addUntriaged(property string, s scenario.Scenario, command string) {
	if kind := kindOfPoint(s); !f.hasUntriaged(property, kind) {
		f.untriaged[property] = append(f.untriaged[property], untriagedViolation{kind, report.More{Fault: faults.FormatFaults(s.AllFaults()), Command: command}})
	}
}

func (f *Findings) hasUntriaged(property, pointKind string) bool {
	return slices.ContainsFunc(f.untriaged[property], func(u untriagedViolation) bool { return u.pointKind == pointKind })
}

// faultedRoles returns the roles that a scenario's faults hit. With segments these include the
// relay, which is killed before each segment that places its orders in a batch.
func faultedRoles(s scenario.Scenario) (roles []faults.Role) {
	if len(s.Segments) > 0 {
		roles = append(roles, faults.Relay)
	}
	for _, f := range s.AllFaults() {
		if !f.Do.Traits().OnlyReorders {
			roles = append(roles, faults.Role(f.Target().Role))
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// faultKey names a fault without its occurrence number, its replica and its restart. The key is
// empty for a fault that fires by the clock or has a release point.
func faultKey(f faults.Fault) string {
	if f.At == nil || f.Until != nil {
		return ""
	}
	return fmt.Sprintf("%s at %s/%s %q %s", f.Do, f.At.Link.Role, f.At.Link.Server, f.At.Label, f.At.Moment)
}

// ExplainsChain reports whether the first violation of each property in a chain was seen before
// with the same fault. That the property has failed is not enough: the earlier failure may be
// another bug, which a list of known failures accepts.
func (f *Findings) ExplainsChain(chain Trial) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(chain.Judgement.Results, func(p properties.Result) bool {
		if len(p.Violations) == 0 {
			return false
		}
		first := report.NewSighting(chain.faultsNear(p.Violations[0].Order), "")
		return !slices.ContainsFunc(f.sightings[p.Property], func(s report.Seen) bool { return s.Fault == first.Fault })
	})
}

// merge counts a shrunk finding with an earlier one whose scenario is of the same kind, because
// two random scenarios may show the same bug. It reports whether there was such a finding.
func (f *Findings) merge(x *finding, smallest scenario.Scenario) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := x.property + " " + kindOfPoint(smallest)
	known := f.byKind[key]
	if known == nil || known == x.violation {
		f.byKind[key] = x.violation
		return false
	}
	known.Cells += x.violation.Cells
	for k, v := range f.byKind {
		if v == x.violation {
			f.byKind[k] = known
		}
	}
	f.list = slices.DeleteFunc(f.list, func(other *finding) bool { return other == x })
	return true
}
