package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// judgeState is the part of [AppliedOnce] that judges a role by the manifest's two state queries.
func (r *Finding) judgeState(f *facts.Facts) {
	keeper := f.Trial.StateKeeper
	if keeper == "" || f.WhyStateIsNotDue() != "" {
		return
	}
	final := f.History.FinalReading(history.LedgerState)
	if final == nil || final.State == nil {
		r.addUnknownReason("the state queries were not compared at the end")
		return
	}
	// The extra order may have overwritten the wrong row, so the final reading alone does not clear the role.
	i := slices.IndexFunc(f.Delays.Delays, func(d outlook.Delay) bool {
		return d.IsState() && (d.Outcome == history.Lost || d.Outcome == history.Stuck)
	})
	if i < 0 && !final.State.Differs() {
		return
	}
	v := Violation{Summary: fmt.Sprintf("the %s's state differs from what state.expected returns", keeper), State: f.StateBeforeProbes()}
	if v.State != nil && v.State.Program != "" {
		keeper, v.Summary = v.State.Program, fmt.Sprintf("the state of %s differs from what its state.expected returns", v.State.Program)
	}
	outcome, why := history.Stuck, ""
	if _, isLooping := f.Health.CrashLoop(keeper); i >= 0 {
		outcome, why = f.Delays.OutcomeOfMissing(f.Delays.Delays[i].Item)
	} else if !isLooping {
		_, why = f.Delays.OutcomeOfMissing(outlook.Item{})
	}
	if why = cmp.Or(whyStateProvesNothing(f, keeper), why); why != "" {
		r.addUnknownReason(v.Summary + ", but " + why)
		return
	}
	if outcome == history.Stuck { // any other difference may as well come from a duplicate as from a loss
		v.Outcome = outcome
	}
	r.addViolation(v, func() []string {
		notes := v.State.DescribeDifference(history.MaxStateRows)
		if !final.State.Differs() {
			notes = append(notes, "the queries agreed again only after the harness had placed another order")
		}
		return evidence.Lines(f, "", "", append(notes, f.Health.CrashLoopNotes(keeper)...), lastDeliveries(f)...)
	})
}

// whyStateProvesNothing returns a reason why the harness, the manifest or a server may be to blame for a state that differs.
func whyStateProvesNothing(f *facts.Facts, keeper faults.Role) string {
	mayHaveWritten := keeper.Base() != faults.Consumer || f.Deliveries.MayHaveHiddenEffects(keeper)
	switch {
	case f.Trial.Baseline == nil && mayHaveWritten && !history.HasStateEverAgreed(f.History.Readings(history.LedgerState)):
		return "the two queries have never agreed after an order, so they may not describe the same thing"
	case f.Log.HasLostMessages || len(f.Log.VanishedMessages) > 0 || f.DescribeLossBeforeState() != "":
		return f.Noun.The() + " has lost messages"
	case f.MayStateComeFromMovedTime():
		return "it changed when the harness had moved the time in the rows"
	}
	return whyRedeliveryWasEarly(f)
}

// lastDeliveries returns the last deliveries of events, because no order is known to be the one that spoiled the state.
func lastDeliveries(f *facts.Facts) []*history.Exchange {
	const maxCount = 30
	list := f.Traffic.Where(func(x *history.Exchange) bool { return x.Role() == faults.Consumer && len(x.CarriedEvents) > 0 })
	return list[max(0, len(list)-maxCount):]
}

// StateNotes says that the state was not judged, in a trial that may still pass.
func StateNotes(f *facts.Facts) []string {
	if why := f.WhyStateIsNotDue(); why != "" && f.StateBeforeProbes().Differs() {
		return []string{"The state was not judged, because " + why + "."}
	}
	return nil
}
