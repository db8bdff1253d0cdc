// Package gate decides from a scenario's trials so far whether to report one of them, to execute another, or to say unknown.
// Every judged trial of a run passes it. It executes nothing and keeps no state.
//
// The first trial takes shortcuts, and its pass counts unless it may have ended a lease, or its request has strayed.
// A violation counts only if no shortcut
// of its trial may have caused it. It is dropped only if a shortcut explains it, and a trial without that shortcut does not show it.
package gate

import (
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Step is what the caller has to do next.
type Step string

// These constants are the values of [Step].
const (
	Execute    Step = "execute" // execute one more trial, and ask again
	Report     Step = "report"  // one of the trials counts
	SayUnknown Step = "unknown" // a trial has failed, and no other can confirm or refute that
)

// Decision is the gate's answer.
type Decision struct {
	Step Step

	// These three fields describe the trial to execute. The first trial has no reason.
	Scenario scenario.Scenario
	Options  trial.Options
	Reason   Reason

	// Index is the trial that counts. In its Judgement, each violation that is not proven has become a reason for unknown.
	Index     int
	Judgement properties.Judgement
	// Confirmed and Refuted list the properties whose violation has and has not outlasted a real timer.
	Confirmed, Refuted []string
	// IsRemembered means that the workload fails without any fault in processes that have had it before.
	IsRemembered bool
}

// MaxTries is how often in a row a trial is attempted while the servers fail, or repeated for a [RivalConsumer].
const MaxTries = 3

// Decide returns the next step for a scenario that has had these trials. Each reason repeats it at most once, but for [ServersFailed],
// [RivalConsumer], [Declined] and [StandingControl].
func Decide(q Question, trials []Trial) Decision {
	if len(trials) == 0 {
		return Decision{Step: Execute, Scenario: q.Scenario, Options: q.fastOptions()}
	}
	s := state{q, trials, trials[len(trials)-1]}
	if s.last.Reason == StandingControl { // it has another scenario, so no rule repeats it
		return s.decideAfterControl()
	}
	for _, r := range rules() {
		if !slices.Contains([]Reason{ServersFailed, RivalConsumer, Declined}, r.reason) && s.hasRepeatedFor(r.reason) {
			continue
		}
		if o, applies := r.repeat(s); applies {
			// The budget must not cut off the trial that decides about a failure.
			o.TreatDeliveryAsOverdue = o.TreatDeliveryAsOverdue || slices.ContainsFunc(trials, Trial.hasFailed)
			if r.reason != StaleApp {
				o.MayShortenWaits = nil
			}
			return Decision{Step: Execute, Scenario: s.scenarioFor(r.reason), Options: o, Reason: r.reason}
		}
	}
	return s.conclude(len(trials) - 1)
}

// state is a question that has had at least one trial.
type state struct {
	Question
	trials []Trial
	last   Trial
}

// decideAfterControl repeats a control that has passed. The boot's fault may have ended the process that remembers the request, or
// have kept the request from it, so only the second control is sure to meet that memory.
func (s state) decideAfterControl() Decision {
	first := slices.IndexFunc(s.trials, func(t Trial) bool { return t.Reason == StandingControl })
	if first == len(s.trials)-1 && s.last.isJudged() && !s.isRemembered() {
		return Decision{Step: Execute, Scenario: s.scenarioFor(StandingControl), Options: s.last.Options, Reason: StandingControl}
	}
	return s.conclude(first - 1)
}

func (s state) hasRepeatedFor(reasons ...Reason) bool {
	return slices.ContainsFunc(s.trials, func(t Trial) bool { return slices.Contains(reasons, t.Reason) })
}

func (s state) scenarioFor(r Reason) scenario.Scenario {
	if r != StandingControl {
		return s.Scenario
	}
	control := s.trials[s.failureInStandingSystem()].Scenario.Calm()
	if control.Pace.PilesUpOrders() { // that may need the first start of a relay, and a boot would end all memory
		control.Pace = scenario.Stepwise
	}
	return control
}

// conclude chooses the trial that counts: one with a proven failure, else one whose failure nothing explains, else the final one.
// So a repeat that passes by luck does not hide a race.
func (s state) conclude(final int) Decision {
	chosen := final
	for i, t := range slices.Backward(s.trials[:final+1]) {
		if s.provenJudgement(t).Verdict == properties.Fail {
			chosen = i
			break
		}
		if s.hasUnexplainedFailure(t) {
			chosen = i
		}
	}
	d := Decision{Step: Report, Index: chosen, Judgement: s.provenJudgement(s.trials[chosen]), IsRemembered: s.isRemembered()}
	if s.trials[chosen].hasFailed() && d.Judgement.Verdict != properties.Fail {
		d.Step = SayUnknown
	}
	d.Confirmed, d.Refuted = s.resultsOfRealWait(s.trials[final])
	return d
}

// resultsOfRealWait sorts the violations that a real timer had put in doubt by what the final trial says about their property.
func (s state) resultsOfRealWait(final Trial) (confirmed, refuted []string) {
	i := slices.IndexFunc(s.trials, func(t Trial) bool { return t.Reason == RealTimer })
	if i < 1 {
		return nil, nil
	}
	suspect, proven := s.trials[i-1], s.provenJudgement(final)
	for _, v := range s.violationsOf(suspect) {
		switch {
		case v.timer == nil:
		case triage.Violates(proven, v.property):
			confirmed = append(confirmed, v.property)
		default:
			refuted = append(refuted, v.property)
		}
	}
	return slices.Compact(confirmed), slices.Compact(refuted)
}

func (t Trial) hasFailed() bool { return t.Judgement.Verdict == properties.Fail }

func (t Trial) hasPassed() bool { return t.Judgement.Verdict == properties.Pass }

func (t Trial) hasViolation() bool { return len(triage.ViolatedProperties(t.Judgement)) > 0 }

func (t Trial) isJudged() bool { return t.Err == nil && t.InfraErr == nil }
