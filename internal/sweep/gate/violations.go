package gate

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// violation is a violation together with what keeps it from counting.
type violation struct {
	properties.Violation
	property  string
	isClaimed bool
	// doubt names what else may have caused it, such as a shortcut. It is empty if the violation is proven.
	doubt Reason
	// timer is set if the doubt is [RealTimer].
	timer *Timer
}

// violationsOf returns the violations of a trial, in the order of its judgement.
func (s state) violationsOf(t Trial) (list []violation) {
	if !t.hasViolation() {
		return nil
	}
	timers, hasMovedEarly, declines := s.timersNotOutlasted(t), t.hasMovedTimeEarly(), t.declines()
	for _, p := range t.Judgement.Results {
		for _, found := range p.Violations {
			v := violation{Violation: found, property: p.Property, isClaimed: p.Claimed}
			timer := slices.IndexFunc(timers, v.mayComeFrom)
			switch {
			case t.NeedsRealClock:
				v.doubt = ClockNotFollowed
			case isDecline(found, declines) && s.mayBeChance(t, found):
				v.doubt = Declined
			case timer >= 0 && !slices.Contains(s.Confirmed, p.Property):
				v.doubt, v.timer = RealTimer, &timers[timer]
			case s.hasShortened(t) && !t.IsWellKnown, s.isRepairedLate(t, v), hasMovedEarly && (p.Claimed || p.Warning):
				v.doubt = ShortWait
			case t.IsFromStandingSystem && (!t.IsWellKnown || t.Stray != trial.NotStrayed):
				v.doubt = StandingSystem
			}
			list = append(list, v)
		}
	}
	return list
}

// isRepairedLate reports whether the waits that a trial has given up explain its violation. They do only if the output has seemed lost
// on the boot too, and has come all the same. Otherwise the violation may be a race.
func (s state) isRepairedLate(t Trial, v violation) bool {
	isLateOnBoot := func(other Trial) bool { return !other.IsFromStandingSystem && other.HasSeemedLost && other.hasPassed() }
	return t.wasShortenedOnItsWay() && v.isDelay() && slices.ContainsFunc(s.trials, isLateOnBoot)
}

// isDelay reports whether the violation says that something has not happened in time. More time cannot undo any other, such as a
// ghost event.
func (v violation) isDelay() bool {
	switch v.property {
	case properties.NoLostEvent, properties.NoStall, properties.SurvivesSilentConnections, properties.OthersNotHeldUp, properties.ComesToRest, properties.TakesOrders:
		return true
	}
	return v.Outcome != "" || v.State != nil
}

func (v violation) mayComeFrom(t Timer) bool {
	switch {
	case t.Kind == HeldMessage && v.Consumer != "": // a late redelivery may also find that the consumer has forgotten the first
		return true
	case !v.isDelay():
		return false
	case t.Kind == CrashLoop, v.State != nil: // a loop ends the wait for every role, and any role may keep the state
		return true
	case v.property == properties.TakesOrders:
		return t.Role == faults.App
	case v.Consumer != "":
		return t.Role == faults.Consumer
	}
	return t.DelaysEvents
}

// hasUnexplainedFailure reports whether the trial has a failure that is not proven, and that its shortcut does not account for.
func (s state) hasUnexplainedFailure(t Trial) bool {
	isExplained := s.isRemembered() || t.Stray != trial.NotStrayed
	return slices.ContainsFunc(s.violationsOf(t), func(v violation) bool {
		switch {
		case !v.isClaimed:
			return false
		case v.doubt == ShortWait && t.wasShortenedOnItsWay():
			return !s.isRepairedLate(t, v)
		case v.doubt == ShortWait:
			return !v.isDelay() && !t.hasMovedTime()
		}
		return v.doubt == Declined || v.doubt == StandingSystem && !isExplained
	})
}

func (s state) isRemembered() bool {
	control := s.last
	hasPassed := control.hasPassed() && control.Stray == trial.NotStrayed
	return control.Reason == StandingControl && control.InfraErr == nil && !hasPassed
}

// provenJudgement returns the trial's judgement with only its proven violations. The others become reasons for unknown.
func (s state) provenJudgement(t Trial) properties.Judgement {
	j, all := t.Judgement, s.violationsOf(t)
	if !slices.ContainsFunc(all, func(v violation) bool { return v.doubt != "" }) {
		return j
	}
	if j.Results = slices.Clone(j.Results); t.hasFailed() {
		j.Verdict = properties.UnknownResult
	}
	for i, p := range j.Results {
		count := len(p.Violations)
		j.Results[i], all = s.provenResult(t, p, all[:count]), all[count:]
		if p.Claimed {
			j.Verdict = j.Verdict.Worse(j.Results[i].Verdict)
		}
	}
	return j
}

func (s state) provenResult(t Trial, p properties.Result, violations []violation) properties.Result {
	p.Violations = nil
	for _, v := range violations {
		if v.doubt == "" {
			p.Violations = append(p.Violations, v.Violation)
		}
	}
	if len(violations) > 0 && len(p.Violations) == 0 {
		p.Verdict, p.Warning = properties.UnknownResult, false
		p.Why = append([]string{violations[0].Summary + ", but " + s.describeDoubt(t, violations[0])}, p.Why...)
	}
	return p
}

func (s state) describeDoubt(t Trial, v violation) string {
	const mayBeRace = ", and a repeat did not show it: it may be a race, so replay the scenario with --times 10"
	switch v.doubt {
	case RealTimer:
		return v.timer.describe() + ", and " + cmp.Or(s.whyCannotOutlast(t, *v.timer), "the trial in real time has not outlasted it")
	case Declined:
		return s.describeChance()
	case StandingSystem:
		return "the processes had served earlier trials" + mayBeRace + ", or boot for each cell with --chain 1"
	case ShortWait:
		return "the trial had shortened waits" + mayBeRace
	}
	return "a part of the target did not follow the clock"
}
