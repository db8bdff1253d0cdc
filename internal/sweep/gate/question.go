package gate

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// Purpose says why a scenario is executed. It decides which shortcuts are allowed, and which outcomes are of no use.
type Purpose int

// These constants are the values of [Purpose].
const (
	ForAnyVerdict Purpose = iota // the caller accepts any verdict
	ForRecording                 // a fault-free run, from which cells are planned
	ForCell                      // a cell, whose fault must fire
	ForNewBug                    // like ForCell, but a hazard has hinted at another bug, so its waits are never shortened
	ForExploring                 // a random scenario, whose faults need not fire
	ForReplay                    // a scenario that the user has given
	ForIncident                  // a variant of an incident, whose faults must fire
)

func (p Purpose) testsOneCell() bool { return p == ForCell || p == ForNewBug }

func (p Purpose) mayShortenWaits() bool { return p == ForCell || p == ForExploring }

// mayReuseSystem is false for a trial that repeats a violation or tells a story, which must go as its replay will.
func (p Purpose) mayReuseSystem() bool {
	return p != ForAnyVerdict && p != ForReplay && p != ForIncident
}

func (p Purpose) acceptsUnknown() bool { return p == ForAnyVerdict || p == ForExploring }

// Question is a scenario that needs a verdict, with what the run knows about its target.
type Question struct {
	Scenario scenario.Scenario
	Purpose  Purpose
	// Given are the caller's options. With IsRecheck the caller only asks whether a proven violation recurs.
	Given trial.Options

	// ExpectsViolation is true if similar faults have proven a bug, which a much shorter wait shows again.
	ExpectsViolation bool
	// MayShortenWaits is [trial.Options.MayShortenWaits] for the first trial.
	MayShortenWaits func(trial.Overdue) bool
	// HasLease is true if the target would spend ten deadlines in each trial that interrupts its work.
	HasLease bool
	// IsDrainStated is true if the manifest states a deadline. No timer then excuses a longer wait.
	IsDrainStated bool
	// DeclinesByItself is true if a consumer has declined an order in a trial without faults.
	DeclinesByItself bool
	// System and NewApp say how a trial of the scenario may use the standing system.
	System trial.SystemUse
	NewApp bool
	// SkipsFirstUse means that the fault is not worth a boot if only a new process makes its request, such as a driver's look at the catalog.
	SkipsFirstUse bool
	// Confirmed lists the properties whose violation has outlasted a real timer in this run.
	Confirmed []string
}

// Trial is one execution that a [Decision] has asked for.
type Trial struct {
	triage.Trial
	// Options and Reason are those of that decision.
	Options trial.Options
	Reason  Reason
	// Err is an error of the target that has left the trial without a judgement.
	Err error
	// IsWellKnown is true if trials without shortcuts have shown each of its violations for similar faults.
	IsWellKnown bool
	// IsDiagnosed is true if the doctor is certain why a recording has no verdict.
	IsDiagnosed bool
}

// fastOptions returns the options of the first trial, with the shortcuts that the run has earned so far.
func (q Question) fastOptions() trial.Options {
	o, p := q.Given, q.Purpose
	if p.mayReuseSystem() {
		o.System, o.NewApp = q.System, q.NewApp
	}
	if p == ForNewBug { // only a boot could prove it
		o.System = o.System.OnBoot()
	}
	if o.IsRecheck = o.IsRecheck || q.ExpectsViolation && p.mayShortenWaits(); o.IsRecheck {
		return o // it is expected to fail, and the other shortcuts can only show a pass
	}
	isPlanned := p.testsOneCell() || p == ForIncident
	if !awaitsRetries(q.Scenario) {
		o.MoveTimeEarly = q.HasLease && isPlanned
	}
	if p.mayShortenWaits() && !o.MoveTimeEarly {
		o.MayShortenWaits = q.MayShortenWaits
	}
	return o
}

// awaitsRetries reports whether the scenario has an outage whose backoff outlasts ten deadlines. A shortcut would save little
// then, and a violation would need the whole outage again.
func awaitsRetries(s scenario.Scenario) bool {
	return len(s.Segments) == 0 && slices.ContainsFunc(s.Faults, func(f faults.Fault) bool { return f.Lasts.AwaitsRetries() })
}

// proofOptions returns the options that repeat a trial without its shortcuts.
func (q Question) proofOptions(t Trial) trial.Options {
	o, hasFired := t.Options, t.AllFaultsFired()
	o.IsRecheck, o.MoveTimeEarly, o.System = q.Given.IsRecheck, false, o.System.OnBoot()
	o.UseFullAckTimeout = true
	// A fault that has not fired needs the target to start as in the recording. Any other doubt may hide a violation, which the
	// budget must not cut off.
	o.WaitForFirstPoll = o.WaitForFirstPoll || !hasFired
	o.TreatDeliveryAsOverdue = o.TreatDeliveryAsOverdue || hasFired && q.Purpose != ForRecording
	o.RealClock = o.RealClock || loopingAfterSkip(t.History) != "" && whyNotInRealTime(t) == ""
	return o
}
