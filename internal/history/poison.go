package history

import "slices"

// IsDisturbed reports whether the scenario does something to the target that a healthy system would not do: it has a
// fault, or a poison order.
func (t *Trial) IsDisturbed() bool { return len(t.Faults)+len(t.Poison) > 0 }

// Excuses tells which events are not due because of poison. That is the event of a poison order, and every event that
// the same customer's orders have after it, because a relay may hold those back to keep them in order.
//
// Excuses reads a history event by event. The zero value is ready to use.
type Excuses struct {
	isPoison, isCommitted map[string]bool
	// callByOrder and answerSeqByOrder are filled only in a trial that has poison.
	callByOrder      map[string]*Event
	answerSeqByOrder map[string]int
	// firstPoisonSeqByCustomer holds the call of each customer's first poison order that has committed.
	firstPoisonSeqByCustomer map[string]int
}

// Observe adds the next event of the history.
func (x *Excuses) Observe(e *Event) {
	switch {
	case e.Trial != nil && len(e.Trial.Poison) > 0:
		*x = Excuses{map[string]bool{}, map[string]bool{}, map[string]*Event{}, map[string]int{}, map[string]int{}}
		for _, order := range e.Trial.Poison {
			x.isPoison[order] = true
		}
	case !x.HasPoison():
	case e.Call != nil:
		x.callByOrder[e.Call.Order] = e
	case e.Answer != nil:
		x.answerSeqByOrder[e.Answer.Order] = e.Seq
	case e.Ledger != nil:
		for _, row := range e.Ledger.Committed {
			x.observeCommitted(row.Order)
		}
	}
}

func (x *Excuses) observeCommitted(order string) {
	x.isCommitted[order] = true
	if call := x.callByOrder[order]; call != nil && x.isPoison[order] {
		if first, known := x.firstPoisonSeqByCustomer[call.Call.Customer]; !known || call.Seq < first {
			x.firstPoisonSeqByCustomer[call.Call.Customer] = call.Seq
		}
	}
}

// HasPoison reports whether the trial has a poison order.
func (x *Excuses) HasPoison() bool { return len(x.isPoison) > 0 }

// IsPoison reports whether the broker refuses the order's event for ever.
func (x *Excuses) IsPoison(order string) bool { return x.isPoison[order] }

// IsBehindPoison reports whether the order may have committed after a poison order of its customer. Only an order
// that the app had answered before it was asked for the poison order is certain to be earlier.
func (x *Excuses) IsBehindPoison(order string) bool {
	call := x.callByOrder[order]
	if call == nil {
		return false
	}
	first, hasPoison := x.firstPoisonSeqByCustomer[call.Call.Customer]
	answerSeq, isAnswered := x.answerSeqByOrder[order]
	return hasPoison && first != call.Seq && (!isAnswered || answerSeq > first)
}

// Cover reports whether the order's event is not due.
func (x *Excuses) Cover(order string) bool { return x.IsPoison(order) || x.IsBehindPoison(order) }

// HasPoisonAmong reports whether one of the events is poison.
func (x *Excuses) HasPoisonAmong(events []Carried) bool {
	return slices.ContainsFunc(events, func(c Carried) bool { return x.isPoison[c.Order] })
}
