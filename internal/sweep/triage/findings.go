package triage

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/properties"
)

// noFault is the text that is shown instead of a fault's location when a violation happens without any fault.
const noFault = "no fault"

// Findings collects the verdicts and violations of all trials of a run. It is safe for concurrent use.
type Findings struct {
	// TriagedPerRole is how many violations are replayed and shrunk for one property and one faulted role.
	TriagedPerRole int
	// IsQuick is true if the run has the quick plan, whose user waits for the verdict.
	IsQuick bool

	mu                sync.Mutex
	unknownTrialCount int
	propertyNames     []string // in the order in which they were first judged
	allFindings       []*finding
	// firstConfirmedFinding is the first finding of a claimed property that a replay reproduced.
	firstConfirmedFinding *finding
	violationBySignature  map[string]*report.Violation // the key is the property's name and [faultSignature]

	proofs []proof
	share  timeShare

	isPropertyClaimed         map[string]bool
	isPropertyWarning         map[string]bool
	verdictByProperty         map[string]properties.Verdict
	reasonsByProperty         map[string]*Reasons
	untriagedByProperty       map[string][]untriagedViolation
	faultsAndCausesByProperty map[string][]report.Seen

	// doubtsAboutManifest are the reasons why a fault-free trial with a violation would not have passed anyway. Such a
	// trial leaves ledgers empty, just as a wrong manifest does, so they are reported only if no fault-free trial passed.
	doubtsAboutManifest     Reasons
	hasFaultFreeTrialPassed bool

	generalUnknownReasons Reasons // reasons for an unknown verdict that belong to no property
	allUnknownReasons     Reasons // reasons for every unknown verdict, of the trials and of the run itself
	debugCommand          string  // a command that reruns a trial with an unknown verdict: the first such trial that needs no scenario file
	wrongStep             *report.WrongStep
	externalCause         string // a cause outside the target, taken from the first trial that names one
	uncheckedWarning      string // a warning about what was not checked, taken from the first trial that has one
}

// finding is a violation that is saved, replayed and shrunk.
type finding struct {
	property             string
	judgedProperty       string        // the property that the rules found violated; see [Trial.reportedName]
	faultSignature       string        // see [faultSignature]
	faultedRoles         []faults.Role // the roles that the faults hit
	isFromRandomScenario bool          // true if a random scenario showed the violation
	followsHazard        bool          // true if the scenario was planned to turn a hazard into a loss
	singleFaultKey       string        // the [faultKey] of the saved scenario, if it has exactly one fault
	basePath             string        // the path of the saved files without extension; empty if saving failed
	reportEntry          *report.Violation
	newSightings         []report.Sighting // what the first trial has added to the property's list
	bug                  places.Bug        // the saved trial
	replayTime           time.Duration     // how long the latest replay took
	isReplayDone         bool              // true if all replays have finished
	isShrinkingDone      bool              // true if the search for a smaller or more reliable scenario has finished
}

// failedInEveryReplay reports whether every replay reproduced the violation. The caller holds the lock.
func (x *finding) failedInEveryReplay() bool {
	r := x.reportEntry.Reproduced
	return x.isReplayDone && r.Failed > 0 && r.Failed == r.Runs
}

// compare orders findings for the report. A finding whose replays were cancelled comes after the findings whose
// replays finished.
func (x *finding) compare(other *finding) int {
	switch {
	case x.isReplayDone == other.isReplayDone:
		return x.reportEntry.Compare(*other.reportEntry)
	case x.isReplayDone:
		return -1
	}
	return 1
}

// NewFindings returns an empty collection.
func NewFindings() *Findings {
	return &Findings{TriagedPerRole: maxTriagedPerRole, isPropertyClaimed: map[string]bool{}, isPropertyWarning: map[string]bool{}, verdictByProperty: map[string]properties.Verdict{}, reasonsByProperty: map[string]*Reasons{},
		share:                timeShare{runBeganAt: time.Now()},
		violationBySignature: map[string]*report.Violation{}, untriagedByProperty: map[string][]untriagedViolation{}, faultsAndCausesByProperty: map[string][]report.Seen{}}
}

func (f *Findings) withLock(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// Counts returns the number of different violations, and the number of trials with an unknown verdict.
func (f *Findings) Counts() (violations, unknownTrials int) {
	f.withLock(func() { violations, unknownTrials = len(f.allFindings), f.unknownTrialCount })
	return violations, unknownTrials
}

// CountWarnings returns how many of the violations that [Findings.Counts] counts are warnings.
func (f *Findings) CountWarnings() (n int) {
	f.withLock(func() {
		for _, x := range f.allFindings {
			if f.isPropertyWarning[x.property] {
				n++
			}
		}
	})
	return n
}

// HasTurnedHazardIntoLoss reports whether a scenario that was planned from a hazard has lost an event.
func (f *Findings) HasTurnedHazardIntoLoss() (lost bool) {
	f.withLock(func() { lost = f.hasLossFromHazard() })
	return lost
}

// hasLossFromHazard is [Findings.HasTurnedHazardIntoLoss] for a caller that holds the lock.
func (f *Findings) hasLossFromHazard() bool {
	return slices.ContainsFunc(f.allFindings, func(x *finding) bool { return x.followsHazard && x.property == properties.NoLostEvent })
}

// isWarning reports whether the violations of the property are warnings.
func (f *Findings) isWarning(property string) (warns bool) {
	f.withLock(func() { warns = f.isPropertyWarning[property] })
	return warns
}

// AddUnknownReason adds a reason why the run cannot pass.
func (f *Findings) AddUnknownReason(why string) {
	f.withLock(func() {
		f.generalUnknownReasons.Add("", why)
		f.allUnknownReasons.Add("", why)
	})
}

// AddDoubt adds a reason why a run that has failed cannot pass even if all its violations are known failures.
func (f *Findings) AddDoubt(why string) { f.withLock(func() { f.allUnknownReasons.Add("", why) }) }

// CountUnknownTrial counts a trial with an unknown verdict whose reason is reported elsewhere.
func (f *Findings) CountUnknownTrial() { f.withLock(func() { f.unknownTrialCount++ }) }

// SetWrongStep records the first step of the doctor's check that fails without any fault, and a command that helps
// to debug that step. Every property that has passed so far becomes unknown, because the later steps were not
// observed.
func (f *Findings) SetWrongStep(step report.WrongStep, debugCommand string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.wrongStep != nil {
		return
	}
	f.wrongStep, f.debugCommand = &step, cmp.Or(debugCommand, f.debugCommand)
	for name, verdict := range f.verdictByProperty {
		if verdict == properties.Pass {
			f.verdictByProperty[name] = properties.UnknownResult
			f.reasonsByProperty[name].Add("", "the step "+step.Step+" is wrong, so the later steps were not observed")
		}
	}
}

// addVerdicts adds the verdicts of a trial and their reasons. The caller holds the lock.
func (f *Findings) addVerdicts(j properties.Judgement, trialName string, isFaultFree bool) {
	f.hasFaultFreeTrialPassed = f.hasFaultFreeTrialPassed || isFaultFree && j.Verdict == properties.Pass
	if isFaultFree && j.Verdict == properties.Fail {
		f.doubtsAboutManifest.Add(trialName, j.Why...)
	} else {
		f.generalUnknownReasons.Add(trialName, j.Why...)
	}
	f.uncheckedWarning, f.externalCause = cmp.Or(f.uncheckedWarning, j.Caveat), cmp.Or(f.externalCause, j.Blame)
	for _, p := range j.Results {
		if f.reasonsByProperty[p.Property] == nil {
			f.propertyNames = append(f.propertyNames, p.Property)
			f.verdictByProperty[p.Property], f.reasonsByProperty[p.Property] = properties.Pass, &Reasons{}
		}
		f.isPropertyClaimed[p.Property] = p.Claimed
		f.isPropertyWarning[p.Property] = f.isPropertyWarning[p.Property] || p.Warning
		f.verdictByProperty[p.Property] = f.verdictByProperty[p.Property].Worse(p.Verdict)
		if p.Verdict == properties.UnknownResult {
			f.reasonsByProperty[p.Property].Add(trialName, p.Why...)
		}
	}
}

// Result returns the part of a run's result that comes from the findings. If a violation is not fully shrunk yet,
// the result gives endReason as the reason.
func (f *Findings) Result(endReason string) report.Result {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := report.Result{Version: report.Version, Verdict: properties.Pass, Caveat: f.uncheckedWarning, Blame: f.externalCause,
		Why: f.generalUnknownReasons.Lines(), Doubts: f.allUnknownReasons.Lines(), Look: f.debugCommand, Wrong: f.wrongStep}
	if !f.hasFaultFreeTrialPassed {
		out.Why = append(out.Why, f.doubtsAboutManifest.Lines()...)
	}
	sorted := slices.SortedStableFunc(slices.Values(f.allFindings), (*finding).compare)
	for _, name := range f.propertyNames {
		p := report.Property{Name: name, Claimed: f.isPropertyClaimed[name], Warning: f.isPropertyWarning[name], Verdict: f.verdictByProperty[name], Why: f.reasonsByProperty[name].Lines(), Violations: []report.Violation{}, Seen: slices.Clone(f.faultsAndCausesByProperty[name])}
		for _, x := range sorted {
			if violation := *x.reportEntry; x.property == name {
				if !x.isShrinkingDone {
					violation.Unshrunk = endReason
				}
				p.Violations = append(p.Violations, violation)
			}
		}
		for _, u := range f.untriagedByProperty[name] {
			p.More = append(p.More, u.reportEntry)
		}
		if p.Claimed {
			out.Verdict = out.Verdict.Worse(p.Verdict)
		}
		out.Properties = append(out.Properties, p)
	}
	return out
}

// FirstConfirmedStatus returns the state of the run's first confirmed violation. Its first result is true if a replay
// has reproduced a violation of a claimed property. Its second result is true if the search for a smaller or more
// reliable scenario has also finished.
func (f *Findings) FirstConfirmedStatus() (confirmed, refined bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.firstConfirmedFinding != nil, f.firstConfirmedFinding != nil && f.firstConfirmedFinding.isShrinkingDone
}

// setFirstConfirmed remembers the finding if it is the first confirmed finding of the run. The caller holds the
// lock.
func (f *Findings) setFirstConfirmed(x *finding) {
	if f.firstConfirmedFinding == nil && f.isPropertyClaimed[x.property] && x.isReplayDone && x.reportEntry.Reproduced.Failed > 0 {
		f.firstConfirmedFinding = x
	}
}

// isAlwaysReproduced reports whether every replay of the finding has failed so far.
func (f *Findings) isAlwaysReproduced(x *finding) (reliable bool) {
	f.withLock(func() { reliable = x.failedInEveryReplay() })
	return reliable
}

// hasReliableFinding reports whether some violation of the property was reproduced in every replay.
func (f *Findings) hasReliableFinding(property string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.allFindings, func(x *finding) bool { return x.property == property && x.failedInEveryReplay() })
}
