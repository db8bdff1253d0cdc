package rules

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func repeatsHaveAKey() Rule {
	return Rule{
		Name: RepeatsHaveAKey,
		Description: "If a consumer repeats a call or a mail for one event, the receiver can recognize the repeat: both have the same idempotency key, " +
			"or else the same id of the event or the message. The same holds for the calls of a route's request, when its " +
			"sender or a job tries again. A PUT or a DELETE needs no key. A repeat may be harmless, so the violation is a " +
			"warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeKeysOfRepeats,
	}
}

func judgeKeysOfRepeats(f *facts.Facts) (r Finding) {
	if f.History.Resent() != nil {
		return judgeCallsOfResent(f)
	}
	if len(f.Trial.Called) == 0 {
		return Finding{NotApplicable: true}
	}
	for _, e := range f.History.FinalReading(history.LedgerApplied).Applied {
		entries := f.Log.EntriesWithID(e.EventID)
		if e.UnkeyedCall == "" || len(entries) == 0 || f.History.IsProbeOrder(entries[0].OrderToken) {
			continue
		}
		order := entries[0].OrderToken
		summary := fmt.Sprintf("%s repeated %q for %s, without a key that stayed the same", e.Consumer, e.UnkeyedCall, describeEvent(order))
		r.addViolation(Violation{Summary: summary, Order: order, EventID: e.EventID, Consumer: e.Consumer}, func() []string {
			return evidence.Lines(f, order, e.EventID, nil)
		})
	}
	return r
}
