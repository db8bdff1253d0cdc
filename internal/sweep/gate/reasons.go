package gate

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Reason says why a scenario is executed again.
type Reason string

// These constants are all reasons to repeat.
const (
	ClockNotFollowed Reason = "clock-not-followed" // the clock has skipped, and a process or a side service has not followed
	MissedOverlap    Reason = "missed-overlap"     // the job has only now learned which request commits an order
	ServersFailed    Reason = "servers-failed"     // a server or the machine kept the trial from finishing
	StaleApp         Reason = "stale-app"          // a standing app has not done the request as a new one does
	RivalConsumer    Reason = "rival-consumer"     // another program has taken the event at which a consumer was to get its fault
	EndedLease       Reason = "ended-lease"        // a step of the clock or a moved timestamp may have ended a renewed lease, and so have caused the pass
	RealTimer        Reason = "real-timer"         // a role may have waited for a timer that does not skip
	MovedTimestamps  Reason = "moved-timestamps"   // a probe that changed the rows may have caused a violation
	ShortWait        Reason = "short-wait"         // a shortened wait, an early probe or a forced redelivery may have decided
	Declined         Reason = "declined"           // a consumer may have declined an order by chance, and not for the fault
	Inconclusive     Reason = "inconclusive"       // the trial has not shown what it was executed for
	StandingSystem   Reason = "standing-system"    // what the processes remember of earlier trials may have decided
	StandingControl  Reason = "standing-control"   // only the standing system has failed: does it fail without the faults too?
)

// VoidsTrial reports whether the repeat takes the place of the trial before it, which the run then does not count.
func (r Reason) VoidsTrial() bool {
	return slices.Contains([]Reason{ClockNotFollowed, MissedOverlap, StaleApp, RivalConsumer, StandingSystem}, r)
}

type rule struct {
	reason Reason
	repeat func(state) (next trial.Options, applies bool)
}

// rules lists the reasons to repeat. The first that applies decides.
func rules() []rule {
	return []rule{
		{ClockNotFollowed, state.repeatWithoutSkips},
		{MissedOverlap, state.repeatOverlap},
		{ServersFailed, state.repeatOnWorkingServers},
		{StaleApp, state.repeatWithNewApp},
		{RivalConsumer, state.repeatForOtherTurn},
		{EndedLease, state.repeatKeepingLeases},
		{RealTimer, state.repeatBeyondTimer},
		{MovedTimestamps, state.repeatWithoutMove},
		{ShortWait, state.repeatWithFullWaits},
		{Declined, state.repeatDecline},
		{Inconclusive, state.repeatForVerdict},
		{StandingSystem, state.repeatOnBoot},
		{StandingControl, state.repeatWithoutFaults},
	}
}

func (s state) repeatWithoutSkips() (trial.Options, bool) {
	o := s.last.Options
	o.RealClock = true
	return o, s.last.NeedsRealClock
}

func (s state) repeatOverlap() (trial.Options, bool) {
	return s.last.Options, s.last.OrdersFailedToOverlap
}

// repeatWithNewApp costs one start, where a boot costs all. It ends a cache, and a pooled connection that an earlier cut has broken.
func (s state) repeatWithNewApp() (trial.Options, bool) {
	o := s.last.Options
	o.NewApp = true
	return o, !s.last.Options.NewApp && (s.last.Stray == trial.Refused || s.last.Stray == trial.DidLess)
}

// repeatForOtherTurn stays in the same system, where a broker serves the programs on one queue in turn.
func (s state) repeatForOtherTurn() (trial.Options, bool) {
	t, latest := s.last, s.trials[max(0, len(s.trials)-MaxTries):]
	if !t.isJudged() || t.hasViolation() || t.AllFaultsFired() {
		return t.Options, false
	}
	hasTriesLeft := slices.ContainsFunc(latest, func(t Trial) bool { return t.Reason != RivalConsumer })
	return t.Options, hasTriesLeft && slices.ContainsFunc(t.Scenario.AllFaults(), func(f faults.Fault) bool {
		return f.At != nil && f.At.Link.Is(faults.Consumer) && history.HasEventGoneToRivalOf(t.History, faults.Role(f.At.Link.Role))
	})
}

func (s state) repeatOnBoot() (trial.Options, bool) {
	t, o := s.last, s.last.Options
	o.System = o.System.OnBoot()
	if _, triesNewAppFirst := s.repeatWithNewApp(); triesNewAppFirst || s.hasMissedFirstUse(t) {
		return o, false
	}
	showsEnough := t.hasFailed() || t.hasViolation() && !t.wasShortenedOnItsWay()
	showsNothingNew := showsEnough && t.IsWellKnown && t.Stray == trial.NotStrayed
	return o, t.IsFromStandingSystem && !t.isCleanPass() && !showsNothingNew
}

// hasMissedFirstUse reports whether the trial's only flaw is that a warm process has left out the request that its fault was waiting for.
func (q Question) hasMissedFirstUse(t Trial) bool {
	hasMissedFault := t.IsFromStandingSystem && t.isJudged() && !t.AllFaultsFired()
	return q.SkipsFirstUse && hasMissedFault && t.isUneventful()
}

func (t Trial) isCleanPass() bool {
	return t.hasPassed() && t.isUneventful() && !t.wasShortenedOnItsWay()
}

func (t Trial) isUneventful() bool {
	return !t.hasViolation() && !t.TargetMisbehaved && t.Stray == trial.NotStrayed
}

func (t Trial) wasShortenedOnItsWay() bool { return t.IsShortened && !t.Options.IsRecheck }

func (s state) repeatOnWorkingServers() (trial.Options, bool) {
	latest := s.trials[max(0, len(s.trials)-MaxTries):]
	hasTriesLeft := len(latest) < MaxTries || slices.ContainsFunc(latest, func(t Trial) bool { return t.InfraErr == nil })
	return s.last.Options, s.last.InfraErr != nil && hasTriesLeft
}

func (s state) repeatBeyondTimer() (trial.Options, bool) {
	for _, v := range s.violationsOf(s.last) {
		if v.timer != nil && s.whyCannotOutlast(s.last, *v.timer) == "" {
			o := s.proofOptions(s.last)
			o.RealClock, o.RealTime = true, longerWait(o.RealTime, v.timer.wait())
			return o, true
		}
	}
	return trial.Options{}, false
}

func (s state) repeatWithoutMove() (trial.Options, bool) {
	wait := longerWait(s.last.Options.RealTime, s.last.Judgement.RealTimeToConfirm)
	if s.IsDrainStated || wait == s.last.Options.RealTime {
		return trial.Options{}, false
	}
	o := s.proofOptions(s.last)
	o.RealTime = wait
	return o, true
}

// longerWait returns the needed wait, unless the current one covers it.
func longerWait(current, needed history.RealWait) history.RealWait {
	if needed.For == 0 || current.Role == needed.Role && current.For >= needed.For {
		return current
	}
	return needed
}

// proofIf repeats the trial without shortcuts, unless it is such a repeat itself.
func (s state) proofIf(isNeeded func(Trial) bool) (trial.Options, bool) {
	if !s.last.isJudged() || s.hasRepeatedFor(RealTimer, MovedTimestamps, ShortWait, Inconclusive) || !isNeeded(s.last) {
		return trial.Options{}, false
	}
	return s.proofOptions(s.last), true
}

func (s state) repeatWithFullWaits() (trial.Options, bool) {
	return s.proofIf(s.mayShortWaitHaveDecided)
}

func (q Question) mayShortWaitHaveDecided(t Trial) bool {
	switch {
	case t.isOpenAfterForcedRedelivery(), q.Purpose == ForReplay && t.mayOwePassToForcedRedelivery():
		return true
	case t.hasMovedTimeEarly():
		return !t.hasPassed() || triage.HasWarning(t.Judgement)
	case t.wasShortenedOnItsWay() && !t.hasFailed():
		return q.hasShortened(t)
	case t.hasViolation():
		return q.hasShortened(t) && !t.IsWellKnown
	}
	return q.hasShortened(t) && !t.hasPassed()
}

// hasShortened reports whether the trial's short waits were the gate's choice, and not the caller's. Those that a standing system has
// given up on its way are left to [StandingSystem].
func (q Question) hasShortened(t Trial) bool {
	if t.wasShortenedOnItsWay() {
		return !t.IsFromStandingSystem
	}
	return t.Options.IsRecheck && !q.Given.IsRecheck
}

func (t Trial) hasMovedTimeEarly() bool { return t.Options.MoveTimeEarly && t.hasMovedTime() }

func (t Trial) hasMovedTime() bool {
	return slices.ContainsFunc(t.History, func(e history.Event) bool { return e.Probe != nil && e.Probe.Kind == history.ProbeTime })
}

// isOpenAfterForcedRedelivery reports whether a consumer's verdict is unknown only because the harness forced an early redelivery.
func (t Trial) isOpenAfterForcedRedelivery() bool {
	isOpen := slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool {
		judgesEffects := p.Property == properties.AppliedOnce || p.Property == properties.NoStall || p.Property == properties.SurvivesSilentConnections
		return judgesEffects && p.Verdict == properties.UnknownResult
	})
	return isOpen && t.hasForcedRedelivery()
}

// mayOwePassToForcedRedelivery reports whether a consumer may still have held the event, and was about to drop it. The early copy then
// was a second chance that the broker would not have given. A run needs no such repeat, because its outages fail that copy too.
func (t Trial) mayOwePassToForcedRedelivery() bool {
	failsAttempt := func(f faults.Fault) bool {
		return !f.Do.OnProcess() && f.Target().Is(faults.Consumer) && f.Target().Server != faults.Broker
	}
	return t.hasPassed() && t.hasForcedRedelivery() && slices.ContainsFunc(t.Scenario.AllFaults(), failsAttempt)
}

// hasForcedRedelivery is false if no trial could wait for the broker's own.
func (t Trial) hasForcedRedelivery() bool {
	wasForced := func(e history.Event) bool {
		return e.Drain != nil && e.Drain.Hastened > 0 && e.Drain.Hastened <= history.MaxRedeliveryWait
	}
	return !t.Options.UseFullAckTimeout && slices.ContainsFunc(t.History, wasForced)
}

func (s state) repeatForVerdict() (trial.Options, bool) { return s.proofIf(s.isInconclusive) }

func (q Question) isInconclusive(t Trial) bool {
	switch {
	case t.hasFailed(), q.Purpose.acceptsUnknown(), t.WhyFaultIsImpossible() != "", t.hasReachedLimit(), q.hasMissedFirstUse(t):
		return false
	case !t.hasPassed():
		return !t.IsDiagnosed
	case q.Purpose == ForRecording: // the planner would create no cells for a request that a client has abandoned
		return plan.HasRetriedRequest(t.History)
	}
	return q.Purpose.testsOneCell() && !t.AllFaultsFired()
}

// hasReachedLimit reports whether a repeat would only take as long again.
func (t Trial) hasReachedLimit() bool {
	return slices.ContainsFunc(t.History, func(e history.Event) bool { return e.Drain != nil && e.Drain.AtLimit })
}

// repeatWithoutFaults tells a race from a process that remembers the request.
func (s state) repeatWithoutFaults() (trial.Options, bool) {
	i := s.failureInStandingSystem()
	if i < 0 || s.last.hasFailed() || !s.last.isJudged() {
		return trial.Options{}, false
	}
	return trial.Options{System: trial.ReuseSystem, NewApp: s.trials[i].Options.NewApp}, true
}

// failureInStandingSystem returns the index of a trial whose failure only that system puts in doubt, or -1.
func (s state) failureInStandingSystem() int {
	return slices.IndexFunc(s.trials, func(t Trial) bool {
		return t.Stray == trial.NotStrayed && slices.ContainsFunc(s.violationsOf(t), func(v violation) bool { return v.isClaimed && v.doubt == StandingSystem })
	})
}
