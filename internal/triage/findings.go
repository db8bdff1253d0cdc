package triage

import (
	"cmp"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// noFault is the text that is shown instead of a fault's location when a violation happens without any fault.
const noFault = "no fault"

// Findings collects the verdicts and violations of all trials of a run. It is safe for concurrent use.
type Findings struct {
	mu            sync.Mutex
	unknownTrials int
	propertyNames []string // in the order in which they were first judged
	list          []*finding
	// firstConfirmed is the first finding of a claimed property that a replay reproduced.
	firstConfirmed *finding
	byKind         map[string]*report.Violation // the key is the property's name and [faultSignature]

	claimed   map[string]bool
	verdicts  map[string]properties.Verdict
	reasons   map[string]*Reasons
	untriaged map[string][]untriagedViolation
	sightings map[string][]report.Seen

	generalReasons Reasons // reasons for an unknown verdict that belong to no property
	allReasons     Reasons // reasons for every unknown verdict, of the trials and of the run itself
	debugCommand   string  // reruns the first trial with an unknown verdict that a command line can describe
	wrongStep      *report.WrongStep
	blame          string // from the first trial that names a cause outside the target
	caveat         string // from the first trial that has a caveat
}

// finding is a violation that is saved, replayed and shrunk.
type finding struct {
	property    string
	pointKind   string        // see [faultSignature]
	roles       []faults.Role // the roles that the faults hit
	random      bool          // true if a random scenario showed the violation
	singleFault string        // the [faultKey] of the saved scenario, if it has exactly one fault
	basePath    string        // the path of the saved files without extension; empty if saving failed
	violation   *report.Violation
	replayed    bool // true if all replays have finished
	refined     bool // true if the search for a smaller or more reliable scenario has finished
}

// alwaysFails reports whether every replay reproduced the violation. The caller holds the lock.
func (x *finding) alwaysFails() bool {
	r := x.violation.Reproduced
	return x.replayed && r.Failed > 0 && r.Failed == r.Runs
}

// compare orders findings for the report. A finding whose replays were cancelled comes after the findings whose
// replays finished.
func (x *finding) compare(other *finding) int {
	switch {
	case x.replayed == other.replayed:
		return x.violation.Compare(*other.violation)
	case x.replayed:
		return -1
	}
	return 1
}

// NewFindings returns an empty collection.
func NewFindings() *Findings {
	return &Findings{claimed: map[string]bool{}, verdicts: map[string]properties.Verdict{}, reasons: map[string]*Reasons{},
		byKind: map[string]*report.Violation{}, untriaged: map[string][]untriagedViolation{}, sightings: map[string][]report.Seen{}}
}

func (f *Findings) withLock(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// Counts returns the number of different violations, and the number of trials with an unknown verdict.
func (f *Findings) Counts() (violations, unknownTrials int) {
	f.withLock(func() { violations, unknownTrials = len(f.list), f.unknownTrials })
	return violations, unknownTrials
}

// Failed reports whether a trial has violated the property.
func (f *Findings) Failed(property string) (failed bool) {
	f.withLock(func() { failed = f.verdicts[property] == properties.Fail })
	return failed
}

// AddUnknownReason adds a reason why the run cannot pass.
func (f *Findings) AddUnknownReason(why string) {
	f.withLock(func() {
		f.generalReasons.Add("", why)
		f.allReasons.Add("", why)
	})
}

// CountUnknownTrial counts a trial with an unknown verdict whose reason is reported elsewhere.
func (f *Findings) CountUnknownTrial() { f.withLock(func() { f.unknownTrials++ }) }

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
	for name, verdict := range f.verdicts {
		if verdict == properties.Pass {
			f.verdicts[name] = properties.UnknownResult
			f.reasons[name].Add("", "the step "+step.Step+" is wrong, so the later steps were not observed")
		}
	}
}

// addVerdicts adds the verdicts of a trial and their reasons. The caller holds the lock.
func (f *Findings) addVerdicts(j properties.Judgement, trialName string) {
	f.generalReasons.Add(trialName, j.Why...)
	f.caveat, f.blame = cmp.Or(f.caveat, j.Caveat), cmp.Or(f.blame, j.Blame)
	for _, p := range j.Results {
		if f.reasons[p.Property] == nil {
			f.propertyNames = append(f.propertyNames, p.Property)
			f.verdicts[p.Property], f.reasons[p.Property] = properties.Pass, &Reasons{}
		}
		f.claimed[p.Property] = p.Claimed
		f.verdicts[p.Property] = f.verdicts[p.Property].Worse(p.Verdict)
		if p.Verdict == properties.UnknownResult {
			f.reasons[p.Property].Add(trialName, p.Why...)
		}
	}
}

// Result returns the part of a run's result that comes from the findings. If a violation is not fully shrunk yet,
// the result gives endReason as the reason.
func (f *Findings) Result(endReason string) report.Result {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := report.Result{Version: report.Version, Verdict: properties.Pass, Caveat: f.caveat, Blame: f.blame,
		Why: f.generalReasons.Lines(), Doubts: f.allReasons.Lines(), Look: f.debugCommand, Wrong: f.wrongStep}
	sorted := slices.SortedStableFunc(slices.Values(f.list), (*finding).compare)
	for _, name := range f.propertyNames {
		p := report.Property{Name: name, Claimed: f.claimed[name], Verdict: f.verdicts[name], Why: f.reasons[name].Lines(), Violations: []report.Violation{}, Seen: slices.Clone(f.sightings[name])}
		for _, x := range sorted {
			if violation := *x.violation; x.property == name {
				if !x.refined {
					violation.Unshrunk = endReason
				}
				p.Violations = append(p.Violations, violation)
			}
		}
		for _, u := range f.untriaged[name] {
			p.More = append(p.More, u.entry)
		}
		if p.Claimed {
			out.Verdict = out.Verdict.Worse(p.Verdict)
		}
		out.Properties = append(out.Properties, p)
	}
	return out
}

// FirstConfirmed returns the state of the run's first confirmed violation. Its first result is true if a replay
// has reproduced a violation of a claimed property. Its second result is true if the search for a smaller or more
// reliable scenario has also finished.
func (f *Findings) FirstConfirmed() (confirmed, refined bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.firstConfirmed != nil, f.firstConfirmed != nil && f.firstConfirmed.refined
}

// setFirstConfirmed remembers the finding if it is the first confirmed finding of the run. The caller holds the
// lock.
func (f *Findings) noteIfFirst(x *finding) {
	if f.firstConfirmed == nil && f.claimed[x.property] && x.replayed && x.violation.Reproduced.Failed > 0 {
		f.firstConfirmed = x
	}
}

// isReliable reports whether every replay of the finding has failed so far.
func (f *Findings) isReliable(x *finding) (reliable bool) {
	f.withLock(func() { reliable = x.alwaysFails() })
	return reliable
}

// hasReliableFinding reports whether some violation of the property was reproduced in every replay.
func (f *Findings) hasReliable(property string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.list, func(x *finding) bool { return x.property == property && x.alwaysFails() })
}
