package rules

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// isUnprovokedCopy reports whether the destination has stored an event twice, and the harness has done nothing to cause that.
// A slow machine may have ended a timeout, so this is never more than a warning.
func (j ownerJudge) isUnprovokedCopy(first, second *history.Exchange, event history.Carried) bool {
	f := j.facts
	if first == second || !isUndisturbed(f) || slices.Contains(f.Trial.Claims, OneOwner) {
		return false
	}
	if !isStoredTwice(f, event, first.Instance() == second.Instance()) {
		return false
	}
	if history.Exchanges(f.Traffic.Exchanges).OwnDatabaseErrorBetween(first, second) != nil {
		return true
	}
	// To take a row over after its lease is the design, and a test's leases are short.
	return !j.claimsRows && !j.wasHindered(event.Order, second)
}

// wasHindered reports whether the harness has held, killed or stalled anything between an order's call and a publish.
func (j ownerJudge) wasHindered(order string, publish *history.Exchange) bool {
	v := j.facts.History
	call := v.Call(order)
	if call == nil || call.Seq > publish.First.Seq {
		return true
	}
	hasStalled := slices.ContainsFunc(v.Stalls, func(s history.Stall) bool { return s.From < publish.First.At && s.End() > call.At })
	return hasStalled || slices.ContainsFunc(v.Events[call.Seq:publish.First.Seq], func(e history.Event) bool {
		if e.Wire != nil {
			return e.Wire.What == history.WireHeld || e.Wire.What == history.WireReleased
		}
		return e.Kind == history.KindRelaysHeld || e.Process != nil && e.Process.What == history.ProcessKilled
	})
}
