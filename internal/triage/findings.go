package triage

import (
	"cmp"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// noFault is the point of a violation that took no fault.
const noFault = "no fault"

// Findings collects what the trials of a run showed. It can be used from several goroutines.
type Findings struct {
	mu sync.Mutex
	// undecided counts the trials that came to no verdict.
	undecided int
	order     []string // property names as they were first judged
	claimed   map[string]bool
	verdict   map[string]properties.Verdict
	why       map[string]*Reasons
	other     Reasons // for unknown, where they belong to no property
	look      string  // the command for the first trial that is unknown and has one
	wrong     *report.WrongStep
	blame     string // of the first trial that blames somebody else than the target
	caveat    string // of the first trial that has one
	found     map[string]*report.Violation
	list      []*finding
	more      map[string][]beyond      // by property
	seen      map[string][]report.Seen // by property
	doubts    Reasons                  // of the trials without a verdict, and of the run
	ends      *finding                 // the first one that a run ends at which stops at the first
}

type finding struct {
	property  string
	kind      string   // of the point, without its occurrence
	struck    []string // the roles that its faults strike
	random    bool     // a random scenario showed it
	cause     string   // the only fault of what is written down, if that is all it takes
	base      string   // of the files that are written down; empty where they could not be
	violation *report.Violation
	replayed  bool // all its replays are done
	refined   bool // nothing better is looked for any more
}

// always reports whether every replay failed again.
func (x *finding) always() bool {
	r := x.violation.Reproduced
	return x.replayed && r.Failed > 0 && r.Failed == r.Runs
}

// compare puts a finding whose replays were cut short behind those that had all of theirs.
func (x *finding) compare(other *finding) int {
	switch {
	case x.replayed == other.replayed:
		return x.violation.Compare(*other.violation)
	case x.replayed:
		return -1
	}
	return 1
}

// NewFindings returns those of a run without a trial.
func NewFindings() *Findings {
	return &Findings{claimed: map[string]bool{}, verdict: map[string]properties.Verdict{}, why: map[string]*Reasons{},
		found: map[string]*report.Violation{}, more: map[string][]beyond{}, seen: map[string][]report.Seen{}}
}

func (f *Findings) lock(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// Counts tells how many different violations there are, and how many trials came to no verdict.
func (f *Findings) Counts() (violations, undecided int) {
	f.lock(func() { violations, undecided = len(f.list), f.undecided })
	return violations, undecided
}

// Failed reports whether a trial has violated the property.
func (f *Findings) Failed(property string) (failed bool) {
	f.lock(func() { failed = f.verdict[property] == properties.Fail })
	return failed
}

// Doubt adds a reason why the run is no pass.
func (f *Findings) Doubt(why string) {
	f.lock(func() {
		f.other.Add("", why)
		f.doubts.Add("", why)
	})
}

// Undecided counts a trial without a verdict whose reason is told elsewhere.
func (f *Findings) Undecided() { f.lock(func() { f.undecided++ }) }

// Wrong notes the first step that is wrong without any fault, and the command that looks into it.
// A rule that found nothing to judge behind that step has not passed.
func (f *Findings) Wrong(step report.WrongStep, look string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.wrong != nil {
		return
	}
	f.wrong, f.look = &step, cmp.Or(look, f.look)
	for name, verdict := range f.verdict {
		if verdict == properties.Pass {
			f.verdict[name] = properties.UnknownResult
			f.why[name].Add("", "the step "+step.Step+" is wrong, and what follows it was not seen")
		}
	}
}

// tally adds the verdicts of a trial, and their reasons. The caller holds the lock.
func (f *Findings) tally(j properties.Judgement, whence string) {
	f.other.Add(whence, j.Why...)
	f.caveat, f.blame = cmp.Or(f.caveat, j.Caveat), cmp.Or(f.blame, j.Blame)
	for _, p := range j.Results {
		if f.why[p.Property] == nil {
			f.order = append(f.order, p.Property)
			f.verdict[p.Property], f.why[p.Property] = properties.Pass, &Reasons{}
		}
		f.claimed[p.Property] = p.Claimed
		f.verdict[p.Property] = f.verdict[p.Property].Worse(p.Verdict)
		if p.Verdict == properties.UnknownResult {
			f.why[p.Property].Add(whence, p.Why...)
		}
	}
}

// Result is a run's result as far as the findings tell it. Ended is why a violation may not be shrunk yet.
func (f *Findings) Result(ended string) report.Result {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := report.Result{Version: report.Version, Verdict: properties.Pass, Caveat: f.caveat, Why: f.other.Told(), Doubts: f.doubts.Told(), Look: f.look, Wrong: f.wrong, Blame: f.blame}
	sorted := slices.SortedStableFunc(slices.Values(f.list), (*finding).compare)
	for _, name := range f.order {
		p := report.Property{Name: name, Claimed: f.claimed[name], Verdict: f.verdict[name], Why: f.why[name].Told(), Violations: []report.Violation{}, Seen: slices.Clone(f.seen[name])}
		for _, x := range sorted {
			if told := *x.violation; x.property == name {
				if !x.refined {
					told.Unshrunk = ended
				}
				p.Violations = append(p.Violations, told)
			}
		}
		for _, b := range f.more[name] {
			p.More = append(p.More, b.told)
		}
		if p.Claimed {
			out.Verdict = out.Verdict.Worse(p.Verdict)
		}
		out.Properties = append(out.Properties, p)
	}
	return out
}

// Confirmed reports whether a violation of a claimed property failed again in
// a replay, and is written down as well as it can be.
func (f *Findings) Confirmed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ends != nil && f.ends.refined
}

// Ending reports whether a run that stops at the first violation has one, which may still be shrunk.
func (f *Findings) Ending() bool { return f.ended(nil) }

// ended reports whether there is a violation that a run ends at which stops at
// the first, though it may still be shrunk, and is another than x.
func (f *Findings) ended(x *finding) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ends != nil && f.ends != x
}

// note looks whether a finding is the first that has come back in a replay. The
// caller holds the lock.
func (f *Findings) note(x *finding) {
	if f.ends == nil && f.claimed[x.property] && x.replayed && x.violation.Reproduced.Failed > 0 {
		f.ends = x
	}
}
