package sweep

import (
	"cmp"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// This file keeps what a run learns about its target, and tells it to the gate.

func (r *Run) newQuestion(s scenario.Scenario, p gate.Purpose, given trial.Options) gate.Question {
	s.Route = cmp.Or(s.Route, r.Baselines.defaultRoute)
	// A fault that is meant for an event must not hit a heartbeat. Recordings and the faults that are planned from them
	// count alike. Any other faults keep the numbers that they were written with.
	if len(s.AllFaults()) == 0 || p != gate.ForReplay && p != gate.ForAnyVerdict {
		s.CountOnlyEvents = r.Target.Event.ExcludesMessages() || s.Route != ""
	}
	use, needsNewApp := r.memories.of(s.Route, r.SystemUse())
	if route := r.routeOf(s); route != nil && len(s.Operations()) > 0 && len(s.Faults) > 0 { // its cache must fit the saved state
		needsNewApp = needsNewApp || route.Resend.MayKeepRolledBack()
	}
	expectsViolation := func() bool { return r.Findings.ExpectsViolation(s, p == gate.ForExploring) }
	// A relay often gives up, and a long outage costs more than a boot. So its first trial must be able to prove that.
	mayHaveToProve := slices.ContainsFunc(s.Faults, plan.IsLongBrokerOutage) && !expectsViolation()
	if mayHaveToProve || p == gate.ForRecording && r.needsFirstUse(s) {
		use = use.OnBoot()
	}
	return gate.Question{
		Scenario: s, Purpose: p, Given: given,
		ExpectsViolation: expectsViolation(),
		MayShortenWaits:  func(o trial.Overdue) bool { return r.leavesProofToOthers(o) || expectsViolation() },
		HasLease:         r.hasSeenLateDelivery.Load() || r.hasWaitedOutLease.Load(),
		IsDrainStated:    r.Target.Drain.IsStated(),
		DeclinesByItself: r.declinesByItself.Load(),
		System:           use,
		NewApp:           needsNewApp,
		Confirmed:        r.realWaits.confirmedProperties(),
	}
}

// leavesProofToOthers reports whether a trial's full waits would be wasted. They prove nothing in a standing system, and on a boot
// they would probably prove the bug that another trial is proving.
func (r *Run) leavesProofToOthers(o trial.Overdue) bool {
	if !o.SeemsLost || r.hasRepairedLate.Load() {
		return false
	}
	return o.IsInStandingSystem || r.proofs.isAnyUnderWay()
}

// needsFirstUse reports whether a recording has to show what processes do only for their first order, such as to fill a cache. A quick run
// spends a boot on that only for the runs that give a relay its faults.
func (r *Run) needsFirstUse(s scenario.Scenario) bool {
	if s.Route == "" || !r.Options.Quick {
		return true
	}
	if r.routes.LearnRest != nil { // the sweep records the suspects again
		return false
	}
	isItsRun := func(run plan.Run) bool {
		route, isRouteRun := plan.RouteOfRun(run.Name)
		testsRelay := isRouteRun && !plan.IsResendRun(run.Name) && slices.Contains(r.routesForRelays(), route)
		return (testsRelay || run.Name == plan.RunStepwise) && r.Baselines.judgementKey(run.Scenario) == r.Baselines.judgementKey(s)
	}
	return slices.ContainsFunc(r.FaultFreeRuns(), isItsRun)
}

// learnFrom keeps what the trial that counts shows about the target, apart from its verdicts.
func (r *Run) learnFrom(t triage.Trial, p gate.Purpose, o trial.Options) {
	if t.IsShortened {
		return // with a fifth of the deadline, an event that is on time may seem late
	}
	isLate := func(n properties.Note) bool { return n.Outcome == properties.Late }
	if p == gate.ForIncident { // the other notes hold only for the variant, and are shown beside it
		t.Judgement.Notes = slices.DeleteFunc(slices.Clone(t.Judgement.Notes), func(n properties.Note) bool { return !isLate(n) })
	}
	if o.MoveTimeEarly && !r.hasSeenLateDelivery.Load() { // with the full wait, the event might have come in time
		t.Judgement.Notes = slices.DeleteFunc(slices.Clone(t.Judgement.Notes), isLate)
	}
	r.notes.addTrial(t)
	if t.Judgement.Verdict == properties.Pass && t.WasEventPassedOver {
		r.hasWaitedOutLease.Store(true)
	}
	if t.Judgement.Verdict == properties.Pass && slices.ContainsFunc(t.Judgement.Notes, isLate) {
		r.hasSeenLateDelivery.Store(true)
	}
}

// realWaits keeps what the trials have shown that waited for a real timer. It is safe for concurrent use.
type realWaits struct {
	mu                 sync.Mutex
	confirmed, refuted []string
}

func (w *realWaits) add(d gate.Decision) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.confirmed, w.refuted = append(w.confirmed, d.Confirmed...), append(w.refuted, d.Refuted...)
}

// confirmedProperties returns the properties that need no further wait. Once a timer has caused a false violation of a property, a
// true one says nothing about the next.
func (w *realWaits) confirmedProperties() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.confirmed), func(property string) bool { return slices.Contains(w.refuted, property) })
}
