package properties

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/check"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
	"github.com/outboxtest/outboxtest/properties/internal/rules"
)

// Verdict is pass, fail or unknown. Fail outranks unknown, and unknown outranks pass.
type Verdict string

// The verdicts.
const (
	Pass          Verdict = "pass"
	Fail          Verdict = "fail"
	UnknownResult Verdict = "unknown"
)

// Worse returns the worse of two verdicts.
func (v Verdict) Worse(other Verdict) Verdict {
	for _, w := range []Verdict{Fail, UnknownResult} {
		if v == w || other == w {
			return w
		}
	}
	return Pass
}

// Violation is one proof that a property does not hold.
type Violation struct {
	// Summary is one sentence. It has no ids, ports or times, so a replay gives the same sentence.
	Summary string `json:"summary"`
	// Order is the order's token. It is empty if no order could be read.
	Order    string `json:"order,omitempty"`
	EventID  string `json:"event_id,omitempty"`
	Consumer string `json:"consumer,omitempty"`
	// Evidence are the lines with which a person can check the violation, in order.
	Evidence []string `json:"evidence"`
}

// Result is the verdict of one property on one history.
type Result struct {
	Property string  `json:"name"`
	Claimed  bool    `json:"claimed"`
	Verdict  Verdict `json:"verdict"`
	// Why lists the reasons for an unknown verdict.
	Why        []string    `json:"why,omitempty"`
	Violations []Violation `json:"violations,omitempty"`
}

// Judgement is the verdict of all properties on one history.
type Judgement struct {
	Verdict Verdict  `json:"verdict"`
	Results []Result `json:"results"`
	// Why lists the reasons for unknown that belong to no single property: the history is invalid, or a pass was
	// not earned.
	Why []string `json:"why,omitempty"`
	// Blame is set if events are missing through no fault of the target, because the broker no longer holds what
	// it had acknowledged.
	Blame string `json:"blame,omitempty"`
	// Caveat says which facts had to be taken from the wire, because the log of Postgres could not be read.
	Caveat string `json:"caveat,omitempty"`
}

// Judge returns what every property says about the history. It is pure, accepts any events, and
// never panics. Whatever it cannot judge is unknown, with the reason.
func Judge(h []Event) Judgement {
	var claims []string
	if len(h) > 0 && h[0].Trial != nil {
		claims = h[0].Trial.Claims
	}
	j := Judgement{Verdict: Pass, Caveat: caveat(history.NewView(h))}
	f, invalid := factsOf(h)
	for _, rule := range rules.All() {
		claimed := rule.Always || slices.Contains(claims, rule.Name)
		finding := rules.Finding{NotApplicable: true}
		if f == nil {
			finding.Why = []string{"nothing can be judged: " + invalid[0]}
		} else {
			finding = applyRule(rule, f)
		}
		if claimed || !rule.Optional || !finding.NotApplicable {
			j.add(rule.Name, claimed, finding)
		}
	}
	if f == nil {
		j.Why = invalid
		return j
	}
	for _, claim := range claims { // a claim without a rule must not pass in silence
		if !slices.ContainsFunc(j.Results, func(r Result) bool { return r.Property == claim }) {
			j.add(claim, true, rules.Finding{Why: []string{"no rule judges this claim; `outboxtest list` names the properties that can be claimed"}})
		}
	}
	crash := guard("checking whether the broker lost events", func() { j.Blame = check.Blame(f) })
	if j.Why = append(unearned(f), crash...); len(j.Why) > 0 {
		j.Verdict = j.Verdict.Worse(UnknownResult)
	}
	return j
}

// add appends the result of one property, and updates the overall verdict.
func (j *Judgement) add(property string, claimed bool, finding rules.Finding) {
	r := Result{Property: property, Claimed: claimed, Verdict: Pass, Why: finding.Why}
	if len(r.Why) > 0 {
		r.Verdict = UnknownResult
	}
	for _, v := range finding.Violations {
		r.Verdict, r.Violations = Fail, append(r.Violations, Violation(v))
	}
	if j.Results = append(j.Results, r); claimed {
		j.Verdict = j.Verdict.Worse(r.Verdict)
	}
}

// Earned returns the reasons why a history without a violation does not earn a pass. It returns
// none if the pass is earned. A fault-free run must have exercised everything that the rules read.
// A run with faults must have injected each of them.
func Earned(h []Event) []string {
	f, invalid := factsOf(h)
	if f == nil {
		return invalid
	}
	return unearned(f)
}

// BaselineOf returns the baseline of a fault-free history, or nil if the history does not pass.
func BaselineOf(h []Event) *Baseline {
	if Judge(h).Verdict != Pass || len(h[0].Trial.Faults) > 0 {
		return nil
	}
	return facts.New(h).Baseline()
}

// PositionShown reports whether a relay confirmed a slot's position after the broker had an event.
// A fault-free run needs that to show anything about [PositionNeverPassesDelivery]. The result is
// also true if nothing streams from a replication slot.
func PositionShown(h []Event) bool {
	f := facts.New(h)
	replication := f.Traffic.Replication()
	return replication.Streams == 0 || replication.ConfirmedAfterAny(f.Publishes.StoredSince())
}

// factsOf returns the facts of a valid history. For any other history it returns nil and the reasons.
func factsOf(h []Event) (f *facts.Facts, invalid []string) {
	crash := guard("checking the history", func() {
		if invalid = check.Validate(h); len(invalid) == 0 {
			f = facts.New(h)
		}
	})
	return f, append(invalid, crash...)
}

func applyRule(rule rules.Rule, f *facts.Facts) (finding rules.Finding) {
	crash := guard("judging "+rule.Name, func() { finding = rule.Judge(f) })
	finding.Why = append(finding.Why, crash...)
	return finding
}

func unearned(f *facts.Facts) (reasons []string) {
	crash := guard("checking whether a pass was earned", func() { reasons = check.Unearned(f) })
	return append(reasons, crash...)
}

// guard runs a step and turns a panic into a reason for unknown: a checker that crashes has proved nothing.
func guard(step string, run func()) (reasons []string) {
	defer func() {
		if p := recover(); p != nil {
			reasons = []string{fmt.Sprintf("%s failed, which is a defect of outboxtest: %v", step, p)}
		}
	}()
	run()
	return nil
}

// caveat says what the verdict takes from the wire if the log of Postgres could not be read.
func caveat(view *history.View) string {
	for _, reading := range view.Readings(LedgerCommits) {
		if why := reading.Ledger.Unread; why != "" {
			return why + ". So the harness has only the SQL text and its replies to tell which request commits an order, which exchanges are idle, " +
				"whether a deleted order was committed, and in which order the commits happened. It may miss a write by a function or a trigger"
		}
	}
	return ""
}
