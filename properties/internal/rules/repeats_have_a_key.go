package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func repeatsHaveAKey() Rule {
	return Rule{
		Name: RepeatsHaveAKey,
		Description: "If a consumer repeats a call or a mail for one event, the receiver can recognize the repeat: both have the same idempotency key, " +
			"or else the same id of the event or the message. The same holds for the calls of a route's request, when its " +
			"sender or a job tries again, and for a route's mail or message that has only a Message-ID. A PUT or a DELETE needs no key. A repeat may be harmless, so the violation is a " +
			"warning, unless the manifest claims the property.",
		MayNotApply:          true,
		Warns:                true,
		NeedsBroker:          true,
		IsForEachDestination: true,
		Judge:                judgeKeysOfRepeats,
	}
}

func judgeKeysOfRepeats(f *facts.Facts) (r Finding) {
	isFurther := f.Trial.Focus.DestinationName() != ""
	if f.History.Resent() != nil && isFurther {
		return Finding{NotApplicable: true}
	} else if f.History.Resent() != nil {
		return judgeCallsOfResent(f)
	}
	if r = judgeIDsOfCopies(f); len(f.Trial.Called) == 0 || isFurther {
		return r
	}
	r.NotApplicable = false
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

func judgeIDsOfCopies(f *facts.Facts) Finding {
	r := Finding{NotApplicable: true}
	for _, first := range f.Log.Events() {
		if first.RepeatKey == "" || f.History.IsProbeOrder(first.OrderToken) {
			continue
		}
		r.NotApplicable = false
		copies := f.Log.EntriesWithID(first.EventID)
		isUnlike := func(e facts.LogEntry) bool {
			return e.RepeatKey != first.RepeatKey || e.RepeatKey == history.NoRepeatKey
		}
		if slices.ContainsFunc(copies[1:], isUnlike) {
			summary := fmt.Sprintf("%s was sent again, without a Message-ID that stayed the same", describeEvent(first.OrderToken))
			r.addViolation(Violation{Summary: summary, Order: first.OrderToken, EventID: first.EventID}, func() []string {
				return evidence.Lines(f, first.OrderToken, first.EventID, nil)
			})
		}
	}
	return r
}
