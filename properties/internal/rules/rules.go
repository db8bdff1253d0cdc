// Package rules has the rules that judge a target. Each rule is in a file that is named after it. A rule reads the
// facts of a valid history, and returns violations and reasons why it cannot decide.
//
// A function whose name begins with "why" returns a reason for the user, or "" if there is none.
package rules

import (
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// These constants are the names of the properties.
const (
	NoLostEvent                 = "no-lost-event"
	NoGhostEvent                = "no-ghost-event"
	AppliedOnce                 = "applied-once"
	NoStall                     = "no-stall"
	OKMeansCommitted            = "ok-means-committed"
	ReachesAQueue               = "reaches-a-queue"
	RepeatsHaveAKey             = "repeats-have-a-key"
	TakesOrders                 = "takes-orders"
	SurvivesSilentConnections   = "survives-silent-connections"
	ComesToRest                 = "comes-to-rest"
	WritesSurviveBrokerOutages  = "writes-survive-broker-outage"
	PerCustomerOrder            = "per-customer-order"
	PositionNeverPassesDelivery = "position-never-passes-delivery"
	WALIsBounded                = "wal-is-bounded"
	OneOwner                    = "one-owner"
	EventMatchesRow             = "event-matches-row"
	EventInTransaction          = "event-in-transaction"
	OneEventPerChange           = "one-event-per-change"
	EveryChangeHasEvent         = "every-change-has-event"
	EventsInOrder               = "events-in-order"
	NoDeadlock                  = "no-deadlock"
	OthersNotHeldUp             = "others-not-held-up"
	OthersGetNoDuplicates       = "others-get-no-duplicates"
)

// Rule is a property and the function that judges it.
type Rule struct {
	Name, Description string
	// IsAlwaysRequired means that every outbox must have the property, whether it claims it or not.
	IsAlwaysRequired bool
	// MayNotApply means that the property is about a feature that only some outboxes have, such as a replication
	// slot. If it does not apply, it is reported only if the manifest claims it.
	MayNotApply bool
	// Warns means that a violation is a warning if the target does not claim the property.
	Warns bool
	// NeedsProbes means that the property cannot be judged in the history of a release without probes.
	NeedsProbes bool
	// NeedsBroker means that the property is judged by messages, so a target without a broker does not have it.
	NeedsBroker bool
	// IsForEachDestination means that the further destinations are judged too, and not only the first.
	IsForEachDestination bool
	Judge                func(*facts.Facts) Finding
}

// All returns the rules, in the order in which they are reported.
func All() []Rule {
	return []Rule{
		noLostEvent(), noGhostEvent(), appliedOnce(), noStall(), okMeansCommitted(), comesToRest(), takesOrders(),
		survivesSilentConnections(), writesSurviveBrokerOutage(), perCustomerOrder(), positionNeverPassesDelivery(), walIsBounded(),
		oneOwner(), eventMatchesRow(), eventInTransaction(), oneEventPerChange(), everyChangeHasEvent(), eventsInOrder(), noDeadlock(), alarmFires(),
		othersNotHeldUp(), othersGetNoDuplicates(), reachesAQueue(), repeatsHaveAKey(),
	}
}

// Violation has the same fields as the public type properties.Violation, which explains them.
type Violation struct {
	Summary, Order, EventID, Consumer, Handler, Destination string
	Outcome                                                 history.Delivery
	State                                                   *history.State
	Evidence                                                []string
}

// Finding is what one rule found in one history.
type Finding struct {
	Violations []Violation
	// UnknownReasons lists the reasons why the rule cannot decide.
	UnknownReasons []string
	// NotApplicable means that the trial had nothing that an optional rule could judge.
	NotApplicable bool
	// RealTime is set by [MoveReview.Judge]. A trial with this wait can confirm a violation that was left out.
	RealTime history.RealWait

	isReasonListed map[string]bool
}

// maxViolationsWithEvidence is how many violations of one rule get their evidence. The evidence of one violation takes
// a walk through the history, and a large trial may have thousands of violations that are all alike.
const maxViolationsWithEvidence = 20

// addViolation adds a violation, and calls writeEvidence unless the rule has [maxViolationsWithEvidence] already.
func (r *Finding) addViolation(v Violation, writeEvidence func() []string) {
	if len(r.Violations) < maxViolationsWithEvidence {
		v.Evidence = writeEvidence()
	} else {
		v.Evidence = []string{} // JSON has a list here, never null
	}
	r.Violations = append(r.Violations, v)
}

// addUnknownReason adds a reason why the rule cannot decide. It ignores an empty reason and a reason that is already
// listed. A large trial may have a reason for each order, so one sentence stands for all after the first few.
func (r *Finding) addUnknownReason(why string) {
	const maxReasons = 20
	if why != "" && !r.isReasonListed[why] && len(r.UnknownReasons) >= maxReasons {
		why = "there are more reasons, which are left out"
	}
	if why == "" || r.isReasonListed[why] {
		return
	}
	if r.isReasonListed == nil {
		r.isReasonListed = map[string]bool{}
	}
	r.UnknownReasons, r.isReasonListed[why] = append(r.UnknownReasons, why), true
}

// unknownFinding returns a finding that has no violation and one reason for the verdict unknown.
func unknownFinding(why string) Finding { return Finding{UnknownReasons: []string{why}} }
