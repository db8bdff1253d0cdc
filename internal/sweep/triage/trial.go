package triage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/alarmwatch"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Trial is an executed trial with its judgement.
type Trial struct {
	trial.Outcome
	Scenario  scenario.Scenario
	Judgement properties.Judgement
	// IsRandom is true if the scenario was drawn at random. It may then have faults that do not matter.
	IsRandom bool
	// IsShortened is true if the trial had shortened waits. It can then pass, but it proves nothing about what is missing.
	IsShortened bool
	// IsProvenByItsLines is true if the trial of another route has proven the same violations at the same lines of code.
	IsProvenByItsLines bool
	// FollowsHazard is true if the scenario was planned to turn a hazard into a loss.
	FollowsHazard bool
	// Variant is the name of the incident's variant that the trial executes, or "". If WarnsUnless is set, the variant
	// needs that claim and the target lacks it.
	Variant, WarnsUnless string
	// InfraErr is the failure of a server or of the machine that kept the trial from finishing. It is usually nil.
	InfraErr error
	// TargetMisbehaved is true if the trial ended with a [trial.TargetError]. The judgement has the details.
	TargetMisbehaved bool
	// HasUnprovenFailure is true if the verdict is unknown because a violation could be neither confirmed nor refuted.
	HasUnprovenFailure bool
	// Replays is set if the trial repeats the faults of one with violations.
	Replays Replay
}

// Replay says which properties the earlier trial has violated, and how long the repeat took in real time.
type Replay struct {
	Properties []string
	Took       time.Duration
}

// AllFaultsFired reports whether the trial finished and every planned fault fired.
func (t Trial) AllFaultsFired() bool {
	return t.InfraErr == nil && t.FiredFaultCount() == len(t.Scenario.AllFaults())
}

// FiredFaultCount returns how many of the planned faults fired.
func (t Trial) FiredFaultCount() int { return len(t.firedFaultIndexes()) }

// firedFaultIndexes returns the faults that fired where they were meant to, as indexes into [scenario.Scenario.AllFaults].
func (t Trial) firedFaultIndexes() map[int]bool {
	fired, v := map[int]bool{}, history.NewView(t.History)
	for _, e := range v.FiredFaults {
		if v.WhyFaultMissed(e.Fault) == "" {
			fired[e.Fault.Index] = true
		}
	}
	return fired
}

// HasMissedDrop reports whether the fault has fired before a message that it was to drop had come.
func (t Trial) HasMissedDrop(f faults.Fault) bool {
	return slices.ContainsFunc(f.Drop, func(p faults.Point) bool { return !history.HasDropped(t.History, p) }) && t.AllFaultsFired()
}

// HasLeakedFault reports whether a proxy has forwarded traffic that a fault should have stopped.
func (t Trial) HasLeakedFault() bool {
	return slices.ContainsFunc(history.NewView(t.History).Faults, func(f history.FaultRecord) bool {
		return f.Fired != nil && f.NotFired != nil && !slices.Contains([]faults.Kind{faults.Elapse, faults.Lag}, f.Kind)
	})
}

// AllHoldsEndedAsPlanned reports whether every hold that fired ended as planned. A hold ends as planned when the exchange
// that it waits for happens, or when that exchange is blocked by a Postgres lock of the held instance.
func (t Trial) AllHoldsEndedAsPlanned() bool {
	return !slices.ContainsFunc(history.NewView(t.History).Faults, func(f history.FaultRecord) bool {
		return f.Kind == faults.Hold && f.Fired != nil && (f.Released == nil || f.Why != "")
	})
}

// WhyNotFired says why some faults did not fire, and which problems the harness met.
func (t Trial) WhyNotFired() string {
	if t.InfraErr != nil {
		return strings.Join(t.Judgement.Why, "; ")
	}
	var why []string
	for _, e := range t.History {
		if e.Fault != nil && e.Fault.What == history.FaultNotFired {
			why = append(why, e.Fault.Why)
		}
		if e.Kind == properties.KindProblem {
			why = append(why, e.Problem)
		}
	}
	return strings.Join(why, "; ")
}

// WhyUnknown joins all reasons for an unknown verdict into one line.
func (t Trial) WhyUnknown() string {
	return cmp.Or(strings.Join(t.UnknownReasons(), "; "), "no reason was given")
}

// UnknownReasons returns all reasons for an unknown verdict.
func (t Trial) UnknownReasons() []string {
	why := slices.Clone(t.Judgement.Why)
	for _, p := range t.Judgement.Results {
		if p.Verdict == properties.UnknownResult {
			why = append(why, p.Why...)
		}
	}
	return why
}

// Describe returns the trial's name for messages. The name consists of the given run name and the trial's last
// fault.
func (t Trial) Describe(run string) string {
	all := t.Scenario.AllFaults()
	if t.Variant != "" {
		return run
	}
	if len(all) == 0 {
		return run + ", no fault"
	}
	return fmt.Sprintf("%s: %s", run, all[len(all)-1])
}

// describeFaultsNearOrder returns, on one line, the faults that probably caused a violation for the order.
func (t Trial) describeFaultsNearOrder(order string) string {
	if t.Variant != "" {
		return report.FaultOfVariant(t.Variant)
	}
	if t.FiredFaultCount() == 0 { // a list of known failures must not match a fault that never fired
		return ""
	}
	return faults.FormatFaults(t.Scenario.Near(order))
}

// Violates reports whether a judgement has a violation of the property.
func Violates(j properties.Judgement, property string) bool {
	_, violated := ViolationOf(j, property, "")
	return violated
}

// HasWarning reports whether a judgement has a violation that is only a warning.
func HasWarning(j properties.Judgement) bool {
	return slices.ContainsFunc(j.Results, func(p properties.Result) bool { return p.Warning })
}

// MissesEvent reports whether an event was lost, stuck or stalled on its way to the broker.
func MissesEvent(j properties.Judgement) bool {
	stall, stalled := ViolationOf(j, properties.NoStall, "")
	return Violates(j, properties.NoLostEvent) || stalled && stall.Consumer == "" && stall.State == nil
}

// ViolationOf returns the first violation of the property for the given order. If that order has
// none, it returns the first violation for any order.
func ViolationOf(j properties.Judgement, property, order string) (found properties.Violation, ok bool) {
	for _, p := range j.Results {
		for _, v := range p.Violations {
			if p.Property == property && (!ok || v.Order == order && found.Order != order) {
				found, ok = v, true
			}
		}
	}
	return found, ok
}

// ViolatedProperties lists the properties that have a violation, whether or not the target claims them.
func ViolatedProperties(j properties.Judgement) (names []string) {
	for _, p := range j.Results {
		if len(p.Violations) > 0 {
			names = append(names, p.Property)
		}
	}
	return names
}

// WhyFaultIsImpossible returns the reason why the target rules out one of the trial's faults or a part of it, or "".
func (t Trial) WhyFaultIsImpossible() string {
	for _, e := range t.History {
		if e.Fault != nil && e.Fault.Impossible {
			return e.Fault.Why
		}
	}
	if t.Scenario.Watch == scenario.WatchAlarm && t.AllFaultsFired() && !t.TargetMisbehaved && len(t.Judgement.Why) == 0 {
		return alarmwatch.NewReview(history.NewView(t.History)).WhyUntested
	}
	return history.WhyElapseWasPartial(t.History)
}
