package gate

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// A consumer that writes a status such as failed after a fault may have given up. It may also decline some orders by chance, as the
// mock of a payment provider does. One trial cannot tell which, but only a fault declines the same order every time.

// declinesToProve is how many trials must decline the same order. If chance declines one order in ten, it does that once in a hundred.
const declinesToProve = 3

// declines returns the effects for which a consumer has written such a status.
func (t Trial) declines() (list []history.Effect) {
	for _, e := range t.History {
		if e.Ledger == nil {
			continue
		}
		for _, effect := range e.Ledger.Applied {
			if effect.Instead != "" {
				list = append(list, effect)
			}
		}
	}
	return list
}

// DeclinesWithoutFault reports whether the trial shows that a consumer needs no fault to decline an order. A decline that the
// consumer reports is no violation after a fault either, and its trial passes.
func (t Trial) DeclinesWithoutFault() bool {
	return len(t.Scenario.AllFaults()) == 0 && !t.hasPassed() && len(t.declines()) > 0
}

// isDecline reports whether the violation is about an effect that one of these declines has replaced.
func isDecline(v properties.Violation, declines []history.Effect) bool {
	return slices.ContainsFunc(declines, func(e history.Effect) bool { return e.EventID == v.EventID && e.Consumer == v.Consumer && e.Count == 0 })
}

// countDeclines returns the number of trials in which the violation's consumer has declined its order.
func (s state) countDeclines(of properties.Violation) (n int) {
	for _, t := range s.trials {
		declines := t.declines()
		isSame := func(v properties.Violation) bool {
			return v.Order == of.Order && v.Consumer == of.Consumer && isDecline(v, declines)
		}
		if slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool { return slices.ContainsFunc(p.Violations, isSame) }) {
			n++
		}
	}
	return n
}

// mayBeChance reports whether a decline of the trial has not been tied to its fault.
func (s state) mayBeChance(t Trial, decline properties.Violation) bool {
	isProvenEarlier := t.IsWellKnown || s.Given.IsRecheck
	return s.DeclinesByItself || !isProvenEarlier && s.countDeclines(decline) < declinesToProve
}

// repeatDecline goes on as long as each repeat has declined the same order.
func (s state) repeatDecline() (trial.Options, bool) {
	repeats := len(slices.DeleteFunc(slices.Clone(s.trials), func(t Trial) bool { return t.Reason != Declined }))
	canBeProven := func(v violation) bool { return v.doubt == Declined && s.countDeclines(v.Violation) > repeats }
	return s.last.Options, !s.DeclinesByItself && slices.ContainsFunc(s.violationsOf(s.last), canBeProven)
}

func (s state) describeChance() string {
	const fix = ": if that status is a right outcome, take the value out of the consumer's effects"
	if s.DeclinesByItself {
		return "a consumer has done that without a fault too" + fix
	}
	return "a repeat did not show it, so the consumer may decline some orders by chance" + fix
}
