// Package rules has the rules that judge a target, each in the file of its name. A rule reads the
// facts of a valid history, and returns violations and reasons why it cannot decide.
//
// A function whose name begins with why returns a reason for the user, or "" if there is none.
package rules

import "github.com/outboxtest/outboxtest/properties/internal/facts"

// The names of the properties.
const (
	NoLostEvent                 = "no-lost-event"
	NoGhostEvent                = "no-ghost-event"
	AppliedOnce                 = "applied-once"
	ComesToRest                 = "comes-to-rest"
	WritesSurviveBrokerOutages  = "writes-survive-broker-outage"
	PerCustomerOrder            = "per-customer-order"
	PositionNeverPassesDelivery = "position-never-passes-delivery"
	WALIsBounded                = "wal-is-bounded"
)

// Rule is a property and the function that judges it.
type Rule struct {
	Name, About string
	// Always means that every outbox must have the property, whether it claims it or not.
	Always bool
	// Optional means that only some outboxes have the part that the property is about.
	Optional bool
	Judge    func(*facts.Facts) Finding
}

// All returns the rules, in the order in which they are reported.
func All() []Rule {
	return []Rule{noLostEvent(), noGhostEvent(), appliedOnce(), comesToRest(), writesSurviveBrokerOutage(), perCustomerOrder(), positionNeverPassesDelivery(), walIsBounded()}
}

// Violation has the same fields as the public type properties.Violation, which explains them.
type Violation struct {
	Summary, Order, EventID, Consumer string
	Evidence                          []string
}

// Finding is what one rule found in one history.
type Finding struct {
	Violations []Violation
	// Why lists the reasons why the rule cannot decide.
	Why []string
	// NotApplicable means that the trial had nothing that an optional rule could judge.
	NotApplicable bool
}

func (r *Finding) fail(v Violation) { r.Violations = append(r.Violations, v) }

// unknown adds a reason why the rule cannot decide, unless the reason is empty or known already.
func (r *Finding) unknown(why string) {
	if why != "" {
		r.Why = facts.AppendNew(r.Why, why)
	}
}

// undecided returns a finding with nothing but one reason for unknown.
func undecided(why string) Finding { return Finding{Why: []string{why}} }
