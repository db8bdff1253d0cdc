package history

import "slices"

// ControlStop is a moment of a fault-free run at which the right result of a manifest's query is known. A query that has
// another result then cannot fail, so its pass would prove nothing.
type ControlStop string

// These constants are the values of [Ledger.Stop].
const (
	StopBeforeOrder ControlStop = "order"    // the app has not been asked for any order yet
	StopAtRelays    ControlStop = "relays"   // the orders are placed, and the relays have not seen them
	StopAtPublish   ControlStop = "publish"  // the proxies hold back every event on its way to the destination
	StopAtDelivery  ControlStop = "delivery" // the proxies hold back every event on its way to a consumer
)

// EffectBeforeDelivery returns the first control at which the applied query returned an effect of an event that no
// consumer had received, or nil.
func (v *View) EffectBeforeDelivery() *Ledger {
	return v.firstControl(func(l *Ledger) bool { return len(l.Applied) > 0 })
}

// RowBeforeOrder returns the control at which the committed query returned an order that nobody had placed, or nil.
func (v *View) RowBeforeOrder() *Ledger {
	return v.firstControl(func(l *Ledger) bool { return len(l.Committed) > 0 })
}

// HasControlOfPending reports whether the pending query was read while an event was known to be unpublished.
func (v *View) HasControlOfPending() bool {
	return v.firstControl(func(l *Ledger) bool { return l.Pending != nil }) != nil
}

func (v *View) firstControl(matches func(*Ledger) bool) *Ledger {
	readings := v.Readings(LedgerControl)
	if i := slices.IndexFunc(readings, func(e *Event) bool { return matches(e.Ledger) }); i >= 0 {
		return readings[i].Ledger
	}
	return nil
}

// HasPendingEvents reports whether the pending query returned more than 0 at some time.
func HasPendingEvents(h []Event) bool {
	return slices.ContainsFunc(h, func(e Event) bool { return e.Ledger != nil && e.Ledger.Pending != nil && *e.Ledger.Pending > 0 })
}
