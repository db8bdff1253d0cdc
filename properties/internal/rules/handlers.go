package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// This file judges the three main properties for a target without a broker. Its log holds the effects of its handlers,
// and each handler is judged by itself.

// effectsOf returns the effects that a handler has left for an order.
func effectsOf(f *facts.Facts, order, handler string) []facts.LogEntry {
	return slices.DeleteFunc(slices.Clone(f.Log.EntriesByOrder[order]), func(e facts.LogEntry) bool { return e.Handler != handler })
}

// effectsNote counts the effects of each handler for the order.
func effectsNote(f *facts.Facts, order string) string {
	var counts []string
	for _, handler := range f.Trial.Handlers {
		counts = append(counts, fmt.Sprintf("%d of %s", len(effectsOf(f, order, handler)), handler))
	}
	return f.Trial.EffectReader() + " found these effects for " + order + ": " + strings.Join(counts, ", ")
}

// judgeMissingEffects judges [NoLostEvent].
func judgeMissingEffects(f *facts.Facts) (r Finding) {
	whyEventsMayCome := sync.OnceValue(func() string { return whyEventMayStillCome(f) })
	for _, handler := range f.Trial.Handlers {
		whyHidden := f.Log.WhyEffectsAreUnreadable()
		if f.Trial.Baseline == nil && !f.Log.HasEffectOf(handler) {
			whyHidden = cmp.Or(whyHidden, f.Trial.EffectReader()+" has never shown an effect of "+handler+", so it may look in the wrong place")
		}
		for _, order := range f.Orders.All {
			if !f.Orders.IsCommitted(order) || f.History.IsProbeOrder(order) || len(effectsOf(f, order, handler)) >= f.Operations.CountDueEffects(order, handler) {
				continue
			}
			if f.Operations.TakenBackBy(order) != "" {
				continue
			}
			outcome, why := outcomeOfMissingEvent(f, order, whyEventsMayCome)
			if f.History.Call(order) == nil {
				why = "the trial never placed that order"
			}
			if why = cmp.Or(whyHidden, why); why != "" {
				r.addUnknownReason(fmt.Sprintf("the effect of %s for %s is missing, but %s", handler, order, why))
				continue
			}
			summary := fmt.Sprintf("%s was committed and the handler %s left no effect for it", order, handler)
			r.addViolation(Violation{Summary: summary, Order: order, Handler: handler, Outcome: outcome}, func() []string {
				notes := []string{evidence.CommittedNote(f, order), effectsNote(f, order)}
				return evidence.Lines(f, order, "", append(notes, f.Health.CrashLoopNotes(f.History.Publisher())...), evidence.ExchangesRacingWithCommit(f, order)...)
			})
		}
	}
	for _, order := range f.Orders.All {
		if f.Orders.IsCommitted(order) && f.History.OperationOf(order) != nil && slices.Contains(f.Operations.MissingEvents(order), history.AnyType) {
			r.addUnknownReason(fmt.Sprintf("no handler left an effect for %s: fix its handler if that fails, or list its handlers under operations.%s.events, or write an empty list", order, f.History.OperationOf(order).Name))
		}
	}
	return r
}

// judgeEffectsWithoutOrder judges [NoGhostEvent].
func judgeEffectsWithoutOrder(f *facts.Facts) (r Finding) {
	r.addUnknownReason(f.Log.WhyEffectsAreUnreadable())
	for _, order := range f.Orders.All {
		if f.Orders.IsCommitted(order) || len(f.Log.EntriesByOrder[order]) == 0 {
			continue
		}
		if f.History.ChangesOrder(order) {
			r.judgeUncommittedOperation(f, order)
			continue
		}
		fate, notes := "never committed", []string{"the committed query never found " + order, noCommitNote(f, order), effectsNote(f, order)}
		switch why, rowDeleted := whyNotGhost(f, order); {
		case f.History.IsUndone(order):
			fate, notes = "a failover took away", []string{"the old primary had committed " + order + ", and the standby lacked it when it was promoted", effectsNote(f, order)}
		case rowDeleted:
			continue
		case why != "":
			r.addUnknownReason(fmt.Sprintf("a handler left an effect for %s and the committed query never found that order, but %s", order, why))
			continue
		case f.History.Call(order).Call.Op == history.OpAbort:
			fate = "the business rolled back"
		}
		if name := f.Log.InferredNameByOrder[order]; name != "" {
			notes = append(notes, fmt.Sprintf("the effect names the order %q, which is not the id of any committed row; it must mean %s, which has neither a row nor another effect", name, order))
		}
		for _, handler := range f.Trial.Handlers {
			if len(effectsOf(f, order, handler)) > 0 {
				summary := fmt.Sprintf("the handler %s left an effect for %s, which %s", handler, order, fate)
				r.addViolation(Violation{Summary: summary, Order: order, Handler: handler}, func() []string { return evidence.Lines(f, order, "", notes) })
			}
		}
	}
	return r
}

// judgeRepeatedEffects judges [AppliedOnce].
func judgeRepeatedEffects(f *facts.Facts) (r Finding) {
	r.addUnknownReason(f.Log.WhyEffectsAreUnreadable())
	for _, order := range f.Orders.All {
		for _, handler := range f.Trial.Handlers {
			effects := effectsOf(f, order, handler)
			if len(effects) <= f.Operations.MaxEffects(order, handler) || f.History.IsProbeOrder(order) {
				continue
			}
			summary := fmt.Sprintf("the handler %s left more than one effect for %s", handler, order)
			notes := []string{effectsNote(f, order)}
			if rows := f.Orders.CountFinalRows(order); rows > 1 {
				notes = append(notes, fmt.Sprintf("the committed query returns %d rows of %s at the end", rows, order))
			}
			r.addViolation(Violation{Summary: summary, Order: order, Handler: handler}, func() []string { return evidence.Lines(f, order, "", notes) })
		}
	}
	return r
}
